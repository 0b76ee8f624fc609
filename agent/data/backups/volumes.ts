/**
 * Saves the volumes of this host. restic reads a copy that was made in one short pause, so the tasks run on
 * meanwhile (rule G2).
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { withTimeout } from '../../base/waiting.ts';
import type { VolumeFreeze } from '../../drivers/engine/engine.ts';
import { maskCommandOutput } from '../../drivers/engine/masking.ts';
import { readParentFolders } from '../../drivers/engine/parents.ts';
import { expectVolumesHere } from '../mirror/snapshot.ts';
import { freezeByHooks } from '../tar/commands.ts';
import { type BackupCopier, fileCopier, folderCopier, isSingleFile } from './copies.ts';
import type { BackupContext, BackupStepOf, BackupStepOptions } from './request.ts';
import { type BackupSource, backUpSources, type VolumeBackupResult } from './snapshot.ts';

export const BACKUP_HOOK_TIMEOUT_MS = 3_600_000;
const LOOK_MS = 250;

/** Gives up on a command that hangs. The command itself goes on, since Docker cannot end it. */
function awaitCommand<T>(command: Promise<T>, signal: AbortSignal): Promise<T> {
  const ended = command.catch((error) =>
    Promise.reject(new Error(firstLineOf(error).replace(/^the --/, 'the '))),
  );
  return withTimeout(
    withTimeout(ended, signal),
    BACKUP_HOOK_TIMEOUT_MS,
    () => new Error('the `before` or `after` command did not finish within an hour'),
  );
}

/** Runs `before` in each container, then `copy`, and `after` in the reverse order, also after a failure. */
async function between<T>(
  member: BackupContext,
  [first, ...others]: BackupStepOf<'volumes'>['commands'],
  signal: AbortSignal,
  copy: () => Promise<T>,
): Promise<T> {
  if (!first) return copy();
  signal.throwIfAborted();
  const { container, before = '', after = '' } = first;
  const beginning = freezeByHooks(member.engine, first, (output) =>
    member.loop.read((state) => maskCommandOutput(state, container, [before, after], output)),
  );
  let begun: VolumeFreeze | undefined;
  try {
    begun = await awaitCommand(beginning, signal);
    const result = await between(member, others, signal, copy);
    await awaitCommand(begun.release(), signal);
    return result;
  } catch (error) {
    const released = beginning.then(({ release }) => release()).catch(() => undefined);
    if (begun) await awaitCommand(released, signal).catch(() => undefined);
    throw error;
  }
}

/** A volume that is gone from the disk does not keep the others from being saved. */
export async function backUpVolumes(
  member: BackupContext,
  request: BackupStepOf<'volumes'>,
  options: BackupStepOptions,
): Promise<VolumeBackupResult> {
  const folders = request.volumes.filter((name) => !isSingleFile(name));
  const found = await member.engine.volumes(folders, false);
  const missing = folders.filter((name) => found.every((one) => one.name !== name));
  const volumes = request.volumes.filter((name) => !missing.includes(name));
  if (!request.skipsMissing || volumes.length === 0) return copyAndSave(member, request, options);
  return { ...(await copyAndSave(member, { ...request, volumes }, options)), missing };
}

/** A volume has one temporary copy, so its own backup and that of its stack take turns. */
async function copyAndSave(
  member: BackupContext,
  request: BackupStepOf<'volumes'>,
  options: BackupStepOptions,
): Promise<VolumeBackupResult> {
  const { volumes } = request;
  const { signal } = options;
  const busy = member.locks.backedUp;
  const files = volumes.filter(isSingleFile);
  const folders = volumes.filter((name) => !files.includes(name));
  while (volumes.some((name) => busy.has(name))) await sleep(LOOK_MS, null, { signal });
  for (const name of volumes) busy.add(name);
  const copiers: BackupCopier[] = [];
  try {
    if (folders.length > 0) copiers.push(await folderCopier(member, folders, signal));
    if (files.length > 0) copiers.push(fileCopier(member, files));
    return await saveCopies(member, request, copiers, options);
  } finally {
    for (const copier of copiers) await copier.remove();
    for (const name of volumes) busy.delete(name);
  }
}

async function saveCopies(
  member: BackupContext,
  request: BackupStepOf<'volumes'>,
  copiers: readonly BackupCopier[],
  options: BackupStepOptions,
): Promise<VolumeBackupResult> {
  const { volumes, commands } = request;
  // Most files are copied first, so that little time passes between the commands.
  for (const copier of commands.length > 0 ? copiers : []) await copier.prepare();
  const taken: Awaited<ReturnType<BackupCopier['take']>>[] = [];
  await between(member, commands, options.signal, async () => {
    for (const copier of copiers) taken.push(await copier.take());
  });
  expectVolumesHere(member, volumes);
  const host = member.loop.read((state) => hostName(state, state.self));
  const sources: BackupSource[] = [];
  for (const source of taken.flatMap((one) => one.sources)) {
    const parents = await readParentFolders(member.engine, source.name);
    sources.push({ ...source, host, ...(parents && { parents }) });
  }
  const pauseMs = Math.round(Math.max(0, ...taken.map((one) => one.pauseMs)));
  return { ...(await backUpSources(member, request, sources, options)), pauseMs };
}
