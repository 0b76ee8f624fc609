/** Builds the error that asks the operator to choose between a backup and existing files, which may be newer or older (rule G7). */

import type { BackupChoice } from '../../../protocol/base/contract/recover.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { shellWord } from '../../../protocol/base/text/shell-word.ts';
import { secondText } from '../../../protocol/base/words/volume-info.ts';
import { hostWord } from '../../../protocol/membership/verdict/view.ts';
import { ApiError } from '../../base/api-error.ts';
import { answersOf } from '../../between/calls/ask-hosts.ts';
import { peerOf } from '../../between/calls/reach.ts';
import { lastWriteCall } from '../volumes/last-write.ts';
import { type SavedVolume, secondOf } from './find.ts';
import type { Restoring } from './write.ts';

/** A host reads the time of every file. */
const SCAN_MS = 30_000;

export interface FoundFiles {
  name: string;
  saved: SavedVolume;
  /** the hosts that have files under this name */
  hosts: HostId[];
}

/** If several hosts have files, the one with the latest change counts. A host of release 0.7 reports no time. */
async function choiceText(
  member: Restoring,
  { name, saved, hosts }: FoundFiles,
  { from, atMs }: BackupChoice,
): Promise<string> {
  const asked = await lastWriteCall.ask(member, hosts, SCAN_MS, { volume: name }, { isOptional: true });
  const [latest] = answersOf(asked).toSorted((a, b) => b.answer.at - a.answer.at);
  const host = latest?.host ?? hosts[0]!;
  const changed = latest?.answer.at ? `, last changed at ${secondText(latest.answer.at)}` : '';
  const word = member.loop.read((state) => hostWord(state, host));
  const restore = [
    `shoal volume restore ${shellWord(saved.name)}`,
    name === saved.name ? [] : `--as ${shellWord(name)}`,
    from ? `--from ${shellWord(from.to)}` : [],
    `--at ${atMs === undefined ? 'latest' : secondOf(saved.takenAt)} --host ${word} --overwrite`,
  ];
  const found = `${name} has files on ${peerOf(member, host).name}${changed}, and the backup is from ${secondText(saved.takenAt)}`;
  return `${found}: \`shoal volume use ${shellWord(name)} ${word}\` keeps these files, or \`${restore.flat().join(' ')}\` sets them aside and restores the backup`;
}

export async function foundFilesError(
  member: Restoring,
  all: readonly FoundFiles[],
  choice: BackupChoice,
): Promise<ApiError> {
  const choices = await Promise.all(all.map((found) => choiceText(member, found, choice)));
  const access = choice.from ? ', with the same flags for the password and credentials' : '';
  return new ApiError(
    'BAD_REQUEST',
    `${choices.join('; ')}. Choose one${all.length > 1 ? ' for each volume' : ''}${access}, and repeat this command if anything is still missing`,
  );
}
