import { firstLineOf } from '../../base/system/error-text.ts';
import { MAX_TIMER_MS } from '../../base/waiting.ts';
import type { BulkCarrier } from '../../between/bulk/session.ts';
import { OUTPUT_ONLY_SESSION } from '../../drivers/engine/copy.ts';
import type { Engine, ExecOutput, ExecSession, VolumeFreeze } from '../../drivers/engine/engine.ts';
import { openSnapshot, type SnapshotContext } from '../mirror/snapshot.ts';
import type { VolumeCarrier } from './carrier.ts';
import { type BackupHooks, freezeByHooks } from './commands.ts';
import { expectVolume, packFiles } from './pack.ts';

interface ReadOptions {
  commands?: BackupHooks | undefined;
  snapshot?: (over: AbortSignal) => Promise<FrozenFiles>;
  /** sends the files in place of the session's output */
  carrier?: BulkCarrier<VolumeCarrier> | null;
  timeoutMs?: number;
}

/**
 * Streams the files of a volume in the format of `writeVolume`. Tasks that write to the volume pause for a
 * `snapshot`, or for the whole time if that fails. With `commands` they do not pause.
 */
export async function readVolume(
  engine: Engine,
  volume: string,
  options: ReadOptions = {},
): Promise<ExecSession> {
  const { carrier } = options;
  await expectVolume(engine, volume);
  const over = new AbortController();
  async function* output(): AsyncIterable<ExecOutput> {
    const { note, ...held } = await holdFiles(engine, volume, options, over.signal);
    try {
      carrier?.offer(held);
      if (carrier) await carrier.remote.pack(held.folder, held.isLoose === true, held.timeoutMs);
      else
        for await (const bytes of packFiles(held.folder, held, over.signal, held.timeoutMs))
          yield { stream: 'stdout', bytes };
    } finally {
      await held.release();
    }
    if (note) yield { stream: 'stderr', bytes: Buffer.from(note) };
  }
  return { ...OUTPUT_ONLY_SESSION, output: output(), close: () => over.abort() };
}

/** `note` tells the user why there is no snapshot. */
async function holdFiles(
  engine: Engine,
  volume: string,
  { commands, snapshot, timeoutMs }: ReadOptions,
  over: AbortSignal,
): Promise<FrozenFiles & { note?: string | undefined }> {
  const folder = await engine.volumeFolder(volume);
  let note: string | undefined;
  if (snapshot && !commands && (await engine.writers?.([volume]))?.length)
    try {
      return await snapshot(over);
    } catch (error) {
      over.throwIfAborted();
      note = `the tasks that use ${volume} were paused for the whole backup, since no snapshot could be taken (${firstLineOf(error)})`;
    }
  const freeze = commands ? await freezeByHooks(engine, commands) : await engine.freezeVolume(volume);
  return { ...freeze, folder, timeoutMs, note };
}

/** The files of a volume, kept from changing until `release`. */
export interface FrozenFiles extends Omit<VolumeFreeze, 'commit'> {
  folder: string;
  /** timeout for a reader that takes no data */
  timeoutMs?: number | undefined;
}

/** Without a snapshot the tasks pause for the whole backup, so even a pause this long is better. */
const MAX_PAUSE_MS = 10_000;
/** Rejects with a one-line error, for example if the disk has no room for the copy. */
export async function takeExportSnapshot(
  context: SnapshotContext,
  volume: string,
  signal: AbortSignal,
): Promise<FrozenFiles> {
  const options = { volumes: [volume], purpose: 'export', signal, pauseLimitMs: MAX_PAUSE_MS } as const;
  const { take, remove: release } = await openSnapshot(context, options);
  const { copies } = await take().catch((error) => release().then(() => Promise.reject(error)));
  const { folder, lost } = copies[0]!;
  return { folder, timeoutMs: MAX_TIMER_MS, check: async () => lost.throwIfAborted(), release };
}
