/** Saves the volumes of this host. restic reads a copy that was made in one short pause, so the tasks run on meanwhile (rule G2). */
import { statSync } from 'node:fs';
import { isFolder } from '../../protocol/contract/folder.ts';
import { hostName } from '../../protocol/membership/view.ts';
import { homeOf } from '../../protocol/volumes/home.ts';
import type { VolumeFreeze } from '../engine/engine.ts';
import type { Member } from '../member.ts';
import { removeMirror, wholeMirror } from '../mirror/copies.ts';
import { openMirror } from '../mirror/open.ts';
import { firstLineOf } from '../system/error-text.ts';
import { freezeByCommands } from '../volume-data/commands.ts';
import { type Manifest, pathOf } from './layout.ts';
import type { StepOf, StepOptions } from './request.ts';
import { makeSnapshot } from './snapshot.ts';

export interface SavedPart {
  volumes: Manifest['volumes'];
  pauseMs: number;
  addedBytes: number;
}

/** Far above the limit of a standby: a backup is rare, and a long pause is better than no backup. */
const PAUSE_LIMIT_MS = 60_000;
const COMMAND_MS = 3_600_000;

/** Gives up on a command that hangs. The command itself goes on, since Docker cannot end it. */
async function awaitCommand<T>(command: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const timer = setTimeout(
    () => reject(new Error('before or after has not ended within an hour')),
    COMMAND_MS,
  );
  const abort = (): void => reject(signal.reason);
  signal.addEventListener('abort', abort);
  command.then(resolve, (error) => reject(new Error(firstLineOf(error).replace(' of --', ' of '))));
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}

/** Runs `before` in each container, then `copy`, and `after` in the reverse order, also after a failure. */
async function between<T>(
  member: Member,
  [first, ...others]: StepOf<'volumes'>['commands'],
  signal: AbortSignal,
  copy: () => Promise<T>,
): Promise<T> {
  if (!first) return copy();
  signal.throwIfAborted();
  const beginning = freezeByCommands(member.engine, first);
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

export async function saveVolumes(
  member: Member,
  request: StepOf<'volumes'>,
  options: StepOptions,
): Promise<SavedPart> {
  const { volumes, commands } = request;
  const { signal } = options;
  const self = member.identity.host;
  const file = volumes.find(
    (name) => isFolder(name) && statSync(name, { throwIfNoEntry: false })?.isDirectory() === false,
  );
  if (file)
    throw new Error(`${file} is no folder: mount its folder, mount it read-only, or name it under exclude`);
  const mirror = await openMirror(member, {
    volumes,
    host: self,
    purpose: 'snapshot',
    signal,
    pauseLimitMs: PAUSE_LIMIT_MS,
  });
  try {
    // Most files are copied first, so that little time passes between the commands.
    if (commands.length > 0) await mirror.pass('running');
    const { takenAtMs: takenAt, pauseMs } = await between(member, commands, signal, () =>
      mirror.pass('frozen'),
    );
    const moved = member.loop.read((state) => volumes.find((name) => homeOf(state, name) !== self));
    if (moved !== undefined) throw new Error(`${moved} has moved to another host meanwhile`);
    const host = member.loop.read((state) => hostName(state, self));
    const part: SavedPart = { volumes: [], pauseMs: Math.round(pauseMs), addedBytes: 0 };
    for (const name of volumes) {
      const { addedBytes, ...saved } = await saveCopy(member, request, name, options);
      part.volumes.push({ name, host, takenAt, ...saved });
      part.addedBytes += addedBytes;
    }
    return part;
  } finally {
    for (const name of volumes) await removeMirror(member, name, 'snapshot').catch(() => undefined);
    await mirror.close();
  }
}

async function saveCopy(member: Member, request: StepOf<'volumes'>, volume: string, options: StepOptions) {
  const copy = await wholeMirror(member, volume, 'snapshot');
  if (!copy) throw new Error(`the copy of ${volume} was removed before restic could read it`);
  try {
    const path = pathOf(volume);
    const mounts = [{ source: copy.folder, target: path }];
    const signal = AbortSignal.any([options.signal, copy.lost]);
    return { path, ...(await makeSnapshot(member, request, [path], { ...options, mounts, signal })) };
  } finally {
    copy.release();
  }
}
