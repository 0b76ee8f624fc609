/**
 * Builds the error that asks the operator to choose between a backup and existing files, which may be newer
 * or older (rule G7).
 */

import type { BackupSelector } from '../../../protocol/base/contract/recover.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { formatUtc } from '../../../protocol/base/words/volume-info.ts';
import { hostArgument } from '../../../protocol/membership/verdict/view.ts';
import { ApiError } from '../../base/api-error.ts';
import { answeredOnly } from '../../between/calls/ask-hosts.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import { lastVolumeWriteCall } from '../volumes/last-write.ts';
import type { ManifestVolume } from './find.ts';
import { toIsoSecond } from './seconds.ts';
import type { RestoreContext } from './write.ts';

/** A host reads the time of every file. */
const SCAN_MS = 30_000;

export interface ExistingFiles {
  name: string;
  saved: ManifestVolume;
  /** the hosts that have files under this name */
  hosts: HostId[];
}

/** If several hosts have files, the one with the latest change counts. */
async function choiceText(
  member: RestoreContext,
  { name, saved, hosts }: ExistingFiles,
  { from, atMs }: BackupSelector,
): Promise<string> {
  const asked = await lastVolumeWriteCall.ask(member, hosts, SCAN_MS, { volume: name }, { isOptional: true });
  const [latest] = answeredOnly(asked).toSorted((a, b) => b.answer.at - a.answer.at);
  const host = latest?.host ?? hosts[0]!;
  const changed = latest?.answer.at ? `, last changed at ${formatUtc(latest.answer.at)}` : '';
  const word = member.loop.read((state) => hostArgument(state, host));
  const restore = [
    ['volume', 'restore', saved.name],
    name === saved.name ? [] : ['--as', name],
    from ? ['--from', from.to] : [],
    ['--at', atMs === undefined ? 'latest' : toIsoSecond(saved.takenAt), '--host', word, '--overwrite'],
  ];
  const found = `${name} has files on ${calledHostOf(member, host).name}${changed}, and the backup is from ${formatUtc(saved.takenAt)}`;
  return `${found}: \`${shoalCommand('volume', 'use', name, word)}\` keeps these files, or \`${shoalCommand(...restore.flat())}\` sets them aside and restores the backup`;
}

export async function existingFilesError(
  member: RestoreContext,
  all: readonly ExistingFiles[],
  choice: BackupSelector,
): Promise<ApiError> {
  const choices = await Promise.all(all.map((found) => choiceText(member, found, choice)));
  const access = choice.from ? ', with the same flags for the password and credentials' : '';
  return new ApiError(
    'BAD_REQUEST',
    `${choices.join('; ')}. Choose one${all.length > 1 ? ' for each volume' : ''}${access}, and repeat this command if anything is still missing`,
  );
}
