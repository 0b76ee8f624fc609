/** The sending host's side of a mirror: copies volumes by blocks, to another host or to this one. */

import { realpathSync } from 'node:fs';
import type { HostId } from '../../../protocol/base/identity.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { type BulkChannel, openBulkChannel, openLocalBulkPair } from '../../between/bulk/channel.ts';
import { beginCall, CallRefused } from '../../between/calls/opening.ts';
import { calledHostOf, openCallTo, type PeerCallContext } from '../../between/calls/reach.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { missingVolumeError } from '../../drivers/engine/missing-volume.ts';
import { shorterPauseAdvice } from './advice.ts';
import type { SyncProgress } from './blocks/sender.ts';
import { pauseTooLongError, whileFrozen } from './pause.ts';
import type { MirrorProgram } from './program.ts';
import { CANNOT_MIRROR_MESSAGE, canMirror, receiveMirror } from './serve.ts';
import { MIRROR_PROGRAM_URL, type MirrorPurpose } from './store.ts';

export { PauseTooLong } from './pause.ts';

/** One of the two hosts cannot copy by blocks, since its system is not supported. */
export class MirrorUnsupported extends Error {}

export interface MirrorContext extends PeerCallContext {
  engine: Engine;
}

export interface MirrorOptions {
  volumes: readonly string[];
  /** may be this host */
  host: HostId;
  purpose: MirrorPurpose;
  bytesPerSecond?: number | undefined;
  onProgress?: ((progress: SyncProgress) => void) | undefined;
  /** closes the mirror */
  signal?: AbortSignal | undefined;
  /** is stored with each complete copy */
  note?: string | undefined;
  /** the call that the other host serves with `serveMirror` */
  call?: string | undefined;
  pauseLimitMs?: number | undefined;
}

/**
 * `running` sends while the tasks write, and makes no complete copy. `frozen` does the same, and then takes
 * the rest in one short freeze. For `stopped` the caller keeps the writers stopped, and checks its freeze
 * afterwards (rule M4).
 */
export type SyncFreezeMode = 'running' | 'frozen' | 'stopped';

export interface SyncResult {
  /** The copy has all that was written before this moment: Unix ms. */
  takenAtMs: number;
  /** sent by this sync */
  bytes: number;
  pauseMs: number;
}

export interface Mirror {
  /** the room that the volumes took when the mirror was opened */
  totalBytes: number;
  /** false: the data goes through both agents, which is slow */
  isDirect: boolean;
  /**
   * Resolves when the other host has the changes on its disk. One sync at a time; a failed sync closes the
   * mirror.
   */
  sync(kind: SyncFreezeMode): Promise<SyncResult>;
  close(): Promise<void>;
}

const MAX_PAUSE_MS = 2_000;
/** After a longer running sync, so much may have changed again that another one shortens the pause. */
const LONG_SYNC_MS = 5_000;

/** Throws a one-line error if a volume is missing, or if the other host has no room. */
export async function openMirror(context: MirrorContext, options: MirrorOptions): Promise<Mirror> {
  const { engine } = context;
  const { volumes, signal, bytesPerSecond, pauseLimitMs: limitMs = MAX_PAUSE_MS } = options;
  const host = context.loop.read((state) => hostName(state, state.self));
  if (!canMirror()) throw new MirrorUnsupported(`this host ${CANNOT_MIRROR_MESSAGE}`);
  const folders = await volumeFolders(engine, volumes);
  signal?.throwIfAborted();
  const channel = await connect(context, options);
  const { child } = channel;
  const close = (): Promise<void> => {
    signal?.removeEventListener('abort', close);
    channel.close();
    return channel.ended;
  };
  const orClose = async <T>(work: Promise<T>): Promise<T> =>
    work.catch(async (error) => {
      await close();
      throw signal?.aborted ? signal.reason : error;
    });
  signal?.addEventListener('abort', close);
  if (signal?.aborted) void close();
  let sent = 0;

  async function takeFrozen(): Promise<Omit<SyncResult, 'bytes'>> {
    const began = performance.now();
    const run = async (): Promise<number> => {
      const ms = await child.send(false);
      return child.end(null).then(() => ms);
    };
    let lookMs = await run();
    if (performance.now() - began > LONG_SYNC_MS || lookMs > limitMs) lookMs = await run();
    const paused = {
      host,
      volumes,
      folders,
      bytes: totalBytes,
      lookMs,
      isStandby: options.purpose === 'standby',
    };
    const pause = { volumes, limitMs, advice: (ms: number) => shorterPauseAdvice(paused, ms) };
    // A busy host may slow one scan down, but hardly by this much.
    if (lookMs > 1.5 * limitMs) throw pauseTooLongError(pause);
    return whileFrozen(engine, pause, (leftMs) => child.capture(leftMs));
  }

  async function sync(kind: SyncFreezeMode): Promise<SyncResult> {
    const before = sent;
    let taken = { takenAtMs: Date.now(), pauseMs: 0 };
    if (kind === 'frozen') taken = await takeFrozen();
    else await child.send(kind === 'stopped');
    sent = await child.end(kind === 'running' ? null : taken.takenAtMs);
    return { ...taken, bytes: sent - before };
  }

  const totalBytes = await orClose(child.open({ folders, bytesPerSecond }));
  return { totalBytes, isDirect: channel.isDirect, sync: (kind) => orClose(sync(kind)), close };
}

/** Throws if a volume is missing. The engine would create it, and its copy would be empty (rule M7). */
export async function volumeFolders(engine: Engine, volumes: readonly string[]): Promise<string[]> {
  const found = await engine.volumes(volumes, false);
  const missing = volumes.find((volume) => !found.some(({ name }) => name === volume));
  if (missing !== undefined) throw new Error(missingVolumeError(missing));
  const folders: string[] = [];
  for (const volume of volumes) folders.push(realpathSync(await engine.volumeFolder(volume)));
  return folders;
}

async function connect(context: MirrorContext, options: MirrorOptions): Promise<BulkChannel<MirrorProgram>> {
  const { host, purpose, note, onProgress, call = 'mirror', signal = new AbortController().signal } = options;
  const request = { volumes: [...options.volumes], purpose, note };
  const agent = { progress: (progress: SyncProgress): void => onProgress?.(progress) };
  if (context.loop.read(({ self }) => self === host)) {
    const sender = Promise.withResolvers<BulkChannel<MirrorProgram>>();
    const session = await receiveMirror(context, request, {}, async (catalog) => {
      const [sending, receiving] = openLocalBulkPair<MirrorProgram>(MIRROR_PROGRAM_URL, agent, catalog);
      sender.resolve(sending);
      return receiving;
    });
    const channel = await sender.promise;
    return { ...channel, ended: channel.ended.then(() => session.ended) };
  }
  const peer = calledHostOf(context, host);
  const stream = await openCallTo(context, host, signal);
  try {
    await beginCall(stream, call, request, peer);
  } catch (error) {
    stream.abort('the copy was refused');
    if (!(error instanceof CallRefused)) throw error;
    if (error.kind === 'no-mirror') throw new MirrorUnsupported(error.message);
    throw new CallRefused(error.code, `${peer.name}: ${error.message}`);
  }
  return openBulkChannel<MirrorProgram>(stream, MIRROR_PROGRAM_URL, agent);
}
