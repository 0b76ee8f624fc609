/** Copies this host's volumes to the hosts of their standbys, again and again. */

import type { StandbySyncPlan } from '../../../protocol/base/contract/standby.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import { delay } from '../../base/waiting.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import { type Mirror, openMirror, PauseTooLong, volumeFolders } from '../mirror/open.ts';
import { lastPauseOf } from '../volumes/last-pause.ts';
import type { StandbyContext, StandbySender } from './open.ts';
import { encodeStandbyOrigin, identifyFolder } from './origin.ts';

/**
 * An open mirror costs a child process on both hosts. It stays open only if syncs are at least this frequent,
 * or the volumes reach `OPEN_FROM_BYTES`.
 */
const OPEN_UP_TO_MS = 10_000;
/** On xfs and btrfs an open mirror reads only the changed parts of a changed file. */
const OPEN_FROM_BYTES = 1024 ** 3;
const RETRY_MS = 1_000;
/** An aborted pause has stopped the tasks for nothing, so each one in a row doubles the wait for the next. */
const AFTER_LONG_PAUSE = { firstMs: 8_000, mostMs: 3_600_000 };
/** The tasks run at least this many times as long as they were paused. */
const RUN_PER_PAUSE = 4;
/** Begins the syncs that are new in `sends`, and ends those that it lacks. */
export function updateStandbySenders(member: StandbyContext, sends: readonly StandbySyncPlan[]): void {
  const { sendings } = member.standby;
  const wanted = new Map<string, Omit<StandbySender, 'stop' | 'hurry' | 'error'>>(
    sends.flatMap(({ volumes, to: hosts, everyMs, maxPauseMs, line, isStill, jobEndedAt, finalMarks }) =>
      hosts.map(
        (to) =>
          [
            `${volumes} ${to} ${everyMs} ${maxPauseMs} ${line} ${isStill} ${finalMarks}`,
            { volumes, to, everyMs, maxPauseMs, line, jobEndedAt, finalMarks },
          ] as const,
      ),
    ),
  );
  for (const [key, { stop }] of sendings) {
    if (wanted.has(key)) continue;
    stop.abort();
    sendings.delete(key);
  }
  for (const [key, send] of wanted) {
    const running = sendings.get(key);
    if (running) {
      // A sync that is under way goes on, and the next one follows it.
      if ((send.jobEndedAt ?? 0) > (running.jobEndedAt ?? 0)) running.hurry.abort();
      running.jobEndedAt = send.jobEndedAt;
      continue;
    }
    const sending = { ...send, stop: new AbortController(), hurry: new AbortController(), error: null };
    sendings.set(key, sending);
    void keepSending(member, sending);
  }
}

async function keepSending(member: StandbyContext, sending: StandbySender): Promise<void> {
  const { volumes, to: host, everyMs, stop } = sending;
  const { closing, log } = member;
  const signal = AbortSignal.any([stop.signal, closing]);
  let note = '';
  let mirror: Mirror | null = null;
  let failures = 0;
  let longPauses = 0;
  /** no sync begins before this time, unless the folders change */
  let restsUntil = 0;
  const close = async (): Promise<void> => {
    await mirror?.close().catch(() => undefined);
    mirror = null;
  };
  const watchPause = pauseWatch(member, volumes);
  while (!signal.aborted) {
    const began = performance.now();
    if (sending.hurry.signal.aborted) sending.hurry = new AbortController();
    let waitMs: number;
    try {
      const before = note;
      note = await describeOrigin(member, sending);
      if (note !== before) await close();
      else if (began < restsUntil) {
        await delay(Math.min(restsUntil - began, AFTER_LONG_PAUSE.firstMs), signal, false);
        continue;
      }
      restsUntil = 0;
      mirror ??= await openMirror(member, {
        volumes,
        host,
        purpose: 'standby',
        call: 'standby',
        note,
        signal,
        pauseLimitMs: sending.maxPauseMs,
      });
      const { bytes, pauseMs } = await mirror.sync('frozen');
      log('debug', 'copied volumes to their standby', { volumes, to: host, bytes, pauseMs });
      if (everyMs > OPEN_UP_TO_MS && mirror.totalBytes < OPEN_FROM_BYTES) await close();
      sending.warning = watchPause();
      tell(member, sending, null);
      [failures, longPauses] = [0, 0];
      waitMs = Math.max(everyMs - (performance.now() - began), RUN_PER_PAUSE * pauseMs);
    } catch (error) {
      await close();
      const why = `the copy to ${calledHostOf(member, host).name} has failed: ${oneLineOf(error)}`;
      const isTooLong = error instanceof PauseTooLong;
      tell(member, sending, why, isTooLong && longPauses > 0);
      if (isTooLong) restsUntil = performance.now() + longPauseBackoffMs(++longPauses, sending);
      waitMs = Math.min(everyMs, RETRY_MS * 2 ** failures++);
    }
    await delay(waitMs, AbortSignal.any([signal, sending.hurry.signal]), false);
  }
  await close();
}

/** Returns the wait after `longPauses` pauses in a row were aborted for taking too long. */
export function longPauseBackoffMs(
  longPauses: number,
  { everyMs, maxPauseMs = 0 }: Pick<StandbySender, 'everyMs' | 'maxPauseMs'>,
): number {
  const firstMs = Math.max(everyMs, AFTER_LONG_PAUSE.firstMs, RUN_PER_PAUSE * maxPauseMs);
  return Math.min(firstMs * 2 ** (longPauses - 1), Math.max(firstMs, AFTER_LONG_PAUSE.mostMs));
}

/**
 * Returns a function to call after each sync. Its warning begins and ends only when two pauses in a row
 * agree, so that one slow moment is no alert.
 */
function pauseWatch({ engine }: StandbyContext, [volume = '']: string[]): () => string | undefined {
  let wasLong = false;
  let warning: string | undefined;
  return () => {
    const { advice, limitMs = 0 } = lastPauseOf(engine, volume) ?? {};
    if (wasLong === (advice !== undefined))
      warning = advice && `the pauses take at least half of the ${limitMs / 1_000} s limit: ${advice}`;
    wasLong = advice !== undefined;
    return warning;
  };
}

async function describeOrigin(
  { engine, identity }: StandbyContext,
  { volumes, line, finalMarks }: StandbySender,
): Promise<string> {
  const folders = await volumeFolders(engine, volumes);
  const sources = new Map(
    folders.map((folder, at) => [
      volumes[at]!,
      { ...identifyFolder(folder), finalMark: finalMarks?.[at] ?? undefined },
    ]),
  );
  return encodeStandbyOrigin({ from: identity.host, line, sources });
}

/** The core has one error for a set of volumes, so a sync to one host must not clear the error of another. */
function tell(
  { standby, loop, log, closing }: StandbyContext,
  sending: StandbySender,
  error: string | null,
  isTooLong = false,
): void {
  const { volumes, stop } = sending;
  if (stop.signal.aborted || closing.aborted) return;
  if (error !== null && error !== sending.error) log('warn', `standby of ${volumes.join(', ')}: ${error}`);
  sending.error = error;
  const all = [...standby.sendings.values()].filter((one) => `${one.volumes}` === `${volumes}`);
  const failed = all.find((one) => one.error)?.error ?? null;
  const warning = all.find((one) => one.warning)?.warning;
  loop.command({ command: 'standbySent', volumes, error: failed, warning, isTooLong }, () => undefined);
}
