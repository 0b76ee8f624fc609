/**
 * Moves volumes by a mirror: syncs while the tasks run, and a last one for what has changed since (rule M10).
 */

import type { MoveProgress } from '../../../protocol/base/contract/moves.ts';
import { formatBytes as size } from '../../../protocol/base/text/bytes.ts';
import { isNoSpaceError } from '../../../protocol/base/words/moves.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { SyncProgress } from '../mirror/blocks/sender.ts';
import { type Mirror, openMirror } from '../mirror/open.ts';
import { dropPartialMove } from './call-partial.ts';
import { reserveMoveTarget } from './target.ts';
import { type ActiveMove, type MoveTransfer, moveProgressReporter } from './way.ts';

/** So little changes during a sync this short that another one would gain nothing. */
const SHORT_SYNC_MS = 1_000;
/** Syncs go on while each takes at most this share of the time of the one before. */
const SHRINKING = 0.75;
/** The operator is told if the tasks will be down for longer. */
const LONG_STOP_MS = 10_000;
/**
 * Timeout for a last sync without progress. The time of the sync before it is added, since scans and flushes
 * report none.
 */
const STALL_MS = 60_000;

const slowNote = (host: string): string =>
  `no second connection to ${host} could be made, so the copy is several times slower: allow new connections to the agents' port in your firewalls`;

/** Copies until the syncs are short or stop getting shorter. Returns how long the last one took. */
export async function syncUntilShort(sync: (isFirst: boolean) => Promise<number>): Promise<number> {
  for (let before = Number.POSITIVE_INFINITY; ;) {
    const ms = await sync(before === Number.POSITIVE_INFINITY);
    if (ms <= SHORT_SYNC_MS || ms > SHRINKING * before) return ms;
    before = ms;
  }
}

/**
 * Throws `MirrorUnsupported` if one of the hosts cannot copy blocks, and a one-line error if the target lacks
 * room or refuses.
 */
export async function openBlockTransfer(moving: ActiveMove): Promise<MoveTransfer> {
  const { member, host, name, volumes, bytesPerSecond, over } = moving;
  const progress = moveProgressReporter(moving);
  /** null before the first sync: a move that is refused has left nothing on the target */
  let stage: MoveProgress['stage'] | null = null;
  let [sent, lastMs] = [0, 0];
  let stall: NodeJS.Timeout | undefined;
  const target = await reserveMoveTarget(member, host, volumes, over.signal).catch((error) => {
    throw new Error(`${name}: ${firstLineOf(error)}`);
  });
  target.answered.catch((error) => over.abort(error));
  const drop = async (dropped: readonly string[]): Promise<void> => {
    await target.release();
    for (const volume of dropped) await dropPartialMove(member, { volume, host }, [member.identity.host]);
  };
  const onProgress = (now: SyncProgress): void => {
    sent = now.bytes;
    stall?.refresh();
    if (stage !== null) progress({ ...now, stage, isKept: true });
  };
  const options = { volumes, host, bytesPerSecond, onProgress, signal: over.signal };
  const mirror = await openMirror(member, { ...options, purpose: 'move' }).catch(async (error) => {
    const begun = member.partialMoves.list().flatMap((move) => (move.host === host ? move.volume : []));
    await drop(volumes.filter((volume) => !begun.includes(volume)));
    throw error;
  });
  if (!mirror.isDirect) moving.tell({ note: slowNote(name) });
  const endPartial = member.partialMoves.begin(volumes, host);

  async function sync(next: MoveProgress['stage']): Promise<number> {
    const [start, before] = [performance.now(), sent];
    stage = next;
    onProgress({ bytes: sent, doneBytes: 0, totalBytes: next === 'first' ? mirror.totalBytes : 0 });
    const { bytes } = await mirror.sync(next === 'stopped' ? 'stopped' : 'running');
    sent = before + bytes;
    lastMs = performance.now() - start;
    return lastMs;
  }

  return {
    whileRunning: () => whileRunning(moving, mirror, sync),
    async whileStopped(freezes) {
      stall = abortLater(moving, STALL_MS + lastMs);
      await sync('stopped').finally(() => clearTimeout(stall));
      for (const freeze of freezes) await freeze.check();
      over.signal.throwIfAborted();
      await target.install();
    },
    sent: () => sent,
    async close(fault) {
      await mirror.close().catch(() => undefined);
      endPartial(fault === undefined);
      // Files that have filled the target's disk would hurt its other tasks for a day.
      if (fault !== undefined && isNoSpaceError(firstLineOf(fault))) await drop(volumes);
    },
  };
}

/**
 * Aborts the move after `ms`. Otherwise the tasks would stay down for as long as a disk or the data
 * connection hangs (rule M10).
 */
function abortLater({ name, over }: ActiveMove, ms: number): NodeJS.Timeout {
  const why = `the last sync made no progress for ${Math.round(ms / 1_000)} s, so the tasks are starting again: check the disks and the network of ${name} and of their host`;
  return setTimeout(() => over.abort(new Error(why)), ms);
}

async function whileRunning(
  { name, services, bytesPerSecond, tell }: ActiveMove,
  { totalBytes }: Mirror,
  sync: (stage: MoveProgress['stage']) => Promise<number>,
): Promise<void> {
  tell({ message: `copying ${size(totalBytes)} to ${name}${services && ` without stopping ${services}`}` });
  const lastMs = await syncUntilShort((isFirst) => sync(isFirst ? 'first' : 'changes'));
  if (lastMs < LONG_STOP_MS || !services) return;
  const advice = bytesPerSecond
    ? 'use a higher bandwidth limit'
    : 'move the volume at a quieter time, or see `shoal host volumes`';
  const seconds = Math.round(lastMs / 1_000);
  tell({
    note: `copying the changes took ${seconds} s, so expect that much downtime: to shorten it, ${advice}`,
  });
}
