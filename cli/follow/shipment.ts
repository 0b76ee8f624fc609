/** What a command adds to the history: a message, and git's name of the user and commit. */

import { Option } from 'commander';
import { type DeployOptions, MAX_HISTORY_CHARACTERS } from '../../protocol/base/contract/results.ts';
import { UsageError } from '../base/failure.ts';
import type { Io } from '../base/io.ts';
import { oneLine } from '../base/output/output.ts';
import { gitCommit, gitPosition, gitUserName } from '../base/process/git.ts';

/** The error is not commander's, since that would repeat the whole text. */
function parseMessage(text: string): string {
  const line = oneLine(text);
  if (line.length <= MAX_HISTORY_CHARACTERS) return line;
  throw new UsageError(`--message has ${line.length} characters: shorten it to ${MAX_HISTORY_CHARACTERS}`);
}

export const messageOption = (): Option =>
  new Option('-m, --message <text>', 'describe this change for `shoal history`').argParser(parseMessage);

export async function authorQuery(place: Pick<Io, 'cwd' | 'env'>): Promise<DeployOptions> {
  const name = await gitUserName(place);
  return { author: name && oneLine(name).slice(0, MAX_HISTORY_CHARACTERS) };
}

/** Git's answers about a folder, which arrive while a deploy does its other work. */
export interface GitQuery {
  folder: string;
  query: Promise<DeployOptions>;
}

export function startGit({ env }: Io, folder: string): GitQuery {
  const place = { cwd: folder, env };
  const answers = Promise.all([authorQuery(place), gitCommit(place), gitPosition(place)]);
  const query = answers.then(([author, commit, { committedAt, branch }]) => ({
    ...author,
    commit,
    committedAt,
    branch: branch?.slice(0, MAX_HISTORY_CHARACTERS),
  }));
  return { folder, query };
}
