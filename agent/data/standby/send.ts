/** Copies this host's volumes to the hosts of their standbys, again and again. */
import type { StandbySend } from '../../../protocol/contract/standby.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import { delay } from '../../base/waiting.ts';
import { peerOf } from '../../between/calls/reach.ts';
import { foldersOf, type Mirror, openMirror, PauseTooLong } from '../mirror/open.ts';
import type { Keeping, Sending } from './open.ts';
import { noteOf, sourceAt } from './origin.ts';

/** An open mirror costs a child on both hosts. It stays open if syncs are this frequent, or if the volumes are this large. */
const OPEN_UP_TO_MS = 10_000;
/** On xfs and btrfs an open mirror reads only the changed parts of a changed file. */
const OPEN_FROM_BYTES = 1024 ** 3;
const RETRY_MS = 1_000;
/** A pause that was given up has held the tasks in vain, so each one in a row adds this to the wait for the next. */
const AFTER_LONG_PAUSE_MS = 8_000;
const MOST_STEPS = 8;
/** The tasks run at least this many times as long as they were paused. */
const RUN_PER_PAUSE = 4;
/** Begins the syncs that are new in `sends`, and ends those that it lacks. */
export function follow(member: Keeping, sends: readonly StandbySend[]): void {
  const { sendings } = member.standby;
  const wanted = new Map<string, Omit<Sending, 'stop' | 'error'>>(
    sends.flatMap(({ volumes, to: hosts, everyMs, line }) =>
      hosts.map((to) => [`${volumes} ${to} ${everyMs} ${line}`, { volumes, to, everyMs, line }] as const),
    ),
  );
  for (const [key, { stop }] of sendings) {
    if (wanted.has(key)) continue;
    stop.abort();
    sendings.delete(key);
  }
  for (const [key, send] of wanted) {
    if (sendings.has(key)) continue;
    const sending = { ...send, stop: new AbortController(), error: null };
    sendings.set(key, sending);
    void keepSending(member, sending);
  }
}

async function keepSending(member: Keeping, sending: Sending): Promise<void> {
  const { volumes, to: host, everyMs, stop } = sending;
  const { closing, log } = member;
  const signal = AbortSignal.any([stop.signal, closing]);
  let note = '';
  let mirror: Mirror | null = null;
  let failures = 0;
  const close = async (): Promise<void> => {
    await mirror?.close().catch(() => undefined);
    mirror = null;
  };
  while (!signal.aborted) {
    const began = performance.now();
    let waitMs: number;
    try {
      const before = note;
      note = await describeOrigin(member, sending);
      if (note !== before) await close();
      mirror ??= await openMirror(member, {
        volumes,
        host,
        purpose: 'standby',
        call: 'standby',
        note,
        signal,
      });
      const { bytes, pauseMs } = await mirror.sync('frozen');
      log('debug', 'copied volumes to their standby', { volumes, to: host, bytes, pauseMs });
      if (everyMs > OPEN_UP_TO_MS && mirror.totalBytes < OPEN_FROM_BYTES) await close();
      tell(member, sending, null);
      failures = 0;
      waitMs = Math.max(everyMs - (performance.now() - began), RUN_PER_PAUSE * pauseMs);
    } catch (error) {
      await close();
      const why = `the copy to ${peerOf(member, host).name} has failed: ${oneLineOf(error)}`;
      tell(member, sending, why, error instanceof PauseTooLong && failures > 0);
      failures = Math.min(failures + 1, MOST_STEPS);
      waitMs =
        error instanceof PauseTooLong
          ? Math.max(everyMs, failures * AFTER_LONG_PAUSE_MS)
          : Math.min(everyMs, RETRY_MS * 2 ** (failures - 1));
    }
    await delay(waitMs, signal, false);
  }
  await close();
}

async function describeOrigin({ engine, identity }: Keeping, { volumes, line }: Sending): Promise<string> {
  const folders = await foldersOf(engine, volumes);
  const sources = new Map(folders.map((folder, at) => [volumes[at]!, sourceAt(folder)]));
  return noteOf({ from: identity.host, line, sources });
}

/** The core has one error for a set of volumes, so a sync to one host must not clear the error of another. */
function tell(
  { standby, loop, log, closing }: Keeping,
  sending: Sending,
  error: string | null,
  isTooLong = false,
): void {
  const { volumes, stop } = sending;
  if (stop.signal.aborted || closing.aborted) return;
  if (error !== null && error !== sending.error) log('warn', `standby of ${volumes.join(', ')}: ${error}`);
  sending.error = error;
  const failed = [...standby.sendings.values()].find((one) => one.error && `${one.volumes}` === `${volumes}`);
  loop.command({ command: 'standbySent', volumes, error: failed?.error ?? null, isTooLong }, () => undefined);
}
