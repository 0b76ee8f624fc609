/** The steps of a clone or drill that another host takes: the host of a volume, or of a task. */

import { execFile } from 'node:child_process';
import { statfsSync, statSync } from 'node:fs';
import { promisify } from 'node:util';
import { z } from 'zod';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { VOLUME_NAME_PATTERN } from '../../../protocol/base/formats/spec.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { formatBytes } from '../../../protocol/base/text/bytes.ts';
import { shellQuote } from '../../../protocol/base/text/shell-word.ts';
import { servicesUsingVolume } from '../../../protocol/model/volumes/of-slot.ts';
import { isVolumeName } from '../../../protocol/rows/records/volume.ts';
import { oneLine } from '../../base/system/error-text.ts';
import { until } from '../../base/waiting.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import { runStepOnHost } from '../../between/operations/step.ts';
import { outputTail } from '../../drivers/engine/last-words.ts';
import { maskCommandOutput } from '../../drivers/engine/masking.ts';
import type { PlatformsContext } from '../../features/gather/platforms.ts';
import { acquireMirrorCopy, type HeldMirrorCopy, installMirror } from '../mirror/copies.ts';
import { expectVolumesHere, openSnapshot, type SnapshotContext } from '../mirror/snapshot.ts';
import type { TaskWaitContext } from '../replace-compose/watch.ts';
import type { RestoreContext } from '../restore/write.ts';
import { removeVolumeHere } from '../volumes/call-volumes.ts';
import type { DataLocks } from '../volumes/locks.ts';

const newName = z.string().regex(VOLUME_NAME_PATTERN);
const pair = z.object({ volume: z.string().refine(isVolumeName), as: newName });

const stepShape = z.discriminatedUnion('step', [
  z.object({ step: z.literal('copy'), from: z.enum(['live', 'standby']), volumes: z.array(pair) }),
  z.object({ step: z.literal('remove'), volume: newName }),
  z.object({ step: z.literal('check'), container: z.string(), command: z.string() }),
  z.object({ step: z.literal('drills') }),
]);
type Step = z.infer<typeof stepShape>;
type Pair = z.infer<typeof pair>;

export type CloneStepContext = PlatformsContext &
  RestoreContext &
  SnapshotContext &
  TaskWaitContext & { locks: Pick<DataLocks, 'drilled'> };

interface Results {
  /** the moment of each copy, in Unix ms */
  copy: { takenAt: number[] };
  remove: object;
  check: { code: number; output: string };
  drills: { stacks: string[] };
}

const MAX_OUTPUT = 500;
/** the wait for something that ends by itself in a moment */
export const BRIEF_RETRY_PACE = { everyMs: 100, forMs: 10_000 };

/** Installs all mirrors as new volumes, or none. */
async function install(
  member: CloneStepContext,
  pairs: Pair[],
  purpose: 'clone' | 'standby',
  signal: AbortSignal,
) {
  const made: string[] = [];
  const takenAt: number[] = [];
  try {
    for (const { volume, as } of pairs) {
      if ((await member.engine.volumes([as], false)).length > 0) throw new Error(`a volume ${as} exists`);
      takenAt.push(
        (await installMirror(member, volume, purpose, { as, keep: purpose === 'standby' })).takenAtMs,
      );
      made.push(as);
      signal.throwIfAborted();
    }
    return { takenAt };
  } catch (error) {
    for (const name of made) await removeVolumeHere(member, name).catch(() => undefined);
    throw error;
  }
}

export const cannotCloneFileText = (path: string): string =>
  `${shellQuote(path)} is a single file, which cannot be cloned: mount the folder that contains it, or mount the file read-only`;

async function copyLive(member: CloneStepContext, pairs: Pair[], report: OnProgress, signal: AbortSignal) {
  const volumes = pairs.map(({ volume }) => volume);
  const file = volumes.find(
    (name) => isBindPath(name) && statSync(name, { throwIfNoEntry: false })?.isFile(),
  );
  if (file) throw new Error(cannotCloneFileText(file));
  const snapshot = await openSnapshot(member, {
    volumes,
    purpose: 'clone',
    signal,
    onProgress: ({ doneBytes, totalBytes }) =>
      report({ progress: [`${formatBytes(doneBytes)} of ${formatBytes(totalBytes)}`] }),
  });
  try {
    const { pauseMs } = await snapshot.take();
    report({
      message: `the tasks that use ${volumes.join(', ')} paused for ${(pauseMs / 1_000).toFixed(1)} s`,
    });
    expectVolumesHere(member, volumes);
    return await install(member, pairs, 'clone', signal);
  } finally {
    await snapshot.remove();
  }
}

/** Throws unless the copy fits. A full disk would also stop the standby that the drill is testing. */
async function expectRoom(folders: string[]): Promise<void> {
  const { stdout } = await promisify(execFile)('du', ['-skc', ...folders]);
  const needed = 1024 * Number.parseInt(stdout.trim().split('\n').at(-1) ?? '', 10);
  const free = Math.min(
    ...folders.map((folder) => statfsSync(folder)).map(({ bavail, bsize }) => bavail * bsize),
  );
  if (needed > free)
    throw new Error(
      `the copy needs ${formatBytes(needed)}, but only ${formatBytes(free)} are free: free up disk space there`,
    );
}

/** Locks all standbys first, so that standbys from the same pause stay consistent with each other. */
async function copyStandbys(member: CloneStepContext, pairs: Pair[], signal: AbortSignal) {
  const held: HeldMirrorCopy[] = [];
  try {
    for (const { volume } of pairs) {
      const whole = await acquireMirrorCopy(member, volume, 'standby');
      if (!whole) throw new Error(`the standby of ${volume} is not complete`);
      held.push(whole);
    }
    await expectRoom(held.map(({ folder }) => folder));
    return await install(member, pairs, 'standby', signal);
  } finally {
    for (const whole of held) whole.release();
  }
}

/** A command that hangs ends with its container. */
async function check(
  { engine, loop }: CloneStepContext,
  container: string,
  command: string,
): Promise<Results['check']> {
  const session = await engine.exec(container, {
    command: ['sh', '-c', command],
    env: [],
    tty: false,
    input: false,
  });
  const said = await outputTail(session);
  const output = loop.read((state) => maskCommandOutput(state, container, [command], said));
  return { code: await session.exitCode(), output: oneLine(output.slice(-MAX_OUTPUT)) };
}

/**
 * Waits until this host has heard that the volume's services are gone. Otherwise it would start their tasks,
 * and create the volume again.
 */
async function remove({ engine, loop }: CloneStepContext, volume: string): Promise<object> {
  const userOf = () => loop.read((state) => servicesUsingVolume(state, volume)[0]);
  await until(() => userOf() === undefined, BRIEF_RETRY_PACE);
  // A deploy may have begun to use the volume since the other host decided to delete it.
  const user = userOf();
  if (user) throw new Error(`${user.name} uses ${volume}`);
  await removeVolumeHere({ engine, loop }, volume);
  return {};
}

/** `body` is untrusted. */
export async function runCloneStep(
  member: CloneStepContext,
  body: unknown,
  report: OnProgress,
  signal: AbortSignal,
): Promise<object> {
  const asked = stepShape.parse(body);
  if (asked.step === 'drills') return { stacks: [...member.locks.drilled] };
  if (asked.step === 'check') return check(member, asked.container, asked.command);
  if (asked.step === 'copy')
    return asked.from === 'live'
      ? copyLive(member, asked.volumes, report, signal)
      : copyStandbys(member, asked.volumes, signal);
  return remove(member, asked.volume);
}

/** Has a host run a step. Throws a one-line error that names the host. */
export function askCloneStep<Asked extends Step>(
  member: CloneStepContext,
  host: HostId,
  body: Asked,
  report: OnProgress = () => undefined,
  signal: AbortSignal = new AbortController().signal,
): Promise<Results[Asked['step']]> {
  const here = () => runCloneStep(member, body, report, signal);
  return runStepOnHost(member, host, { call: 'cloneStep', body, here }, report, signal);
}
