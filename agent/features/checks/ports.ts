/** Keeps track of the TCP ports that a container listens on, for as long as it runs (rule C57). */

import { sameValue } from '../../../protocol/base/wire/same.ts';
import { delay } from '../../base/waiting.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import { PORT_PROBE_MS, type WatchedContainer } from './watches.ts';

/** Undefined: this host cannot tell. */
export type ListeningPorts = number[] | undefined;
/** Resolves with null if the reading has failed. */
export type ReadListeningPorts = () => Promise<ListeningPorts | null>;

const MIN_PAUSE_MS = 100;
const MAX_PAUSE_MS = 30_000;
/** The longest pause while an update waits for the container. */
const MAX_AWAITED_PAUSE_MS = 1_000;
/** Programs mostly open their ports early, so each pause is this share of the time so far. */
const PAUSE_SHARE = 0.25;

export const growingPauseMs = (begunAt: number, minMs: number, maxMs: number): number =>
  Math.min(maxMs, Math.max(minMs, PAUSE_SHARE * (performance.now() - begunAt)));

/**
 * Calls `tell` whenever the ports have changed, at first from `known`. The returned function reads them at
 * once.
 */
export function watchListeningPorts(
  subject: Pick<WatchedContainer, 'container' | 'checked' | 'signal'>,
  open: NonNullable<Engine['listening']>,
  known: ListeningPorts,
  tell: (ports: ListeningPorts) => void,
): ReadListeningPorts {
  const { container, checked, signal } = subject;
  let last = known;
  let read: (() => Promise<ListeningPorts>) | undefined;
  let isRetry = false;
  let reading: Promise<ListeningPorts | null> | undefined;

  async function readOnce(): Promise<ListeningPorts | null> {
    const before = last;
    try {
      read ??= (await open(container.id, isRetry)) ?? (() => probeNamed(subject, last));
      last = await read();
    } catch {
      // The engine is busy, or the container has ended or has another process by now.
      read = undefined;
      isRetry = true;
    }
    reading = undefined;
    if (!signal.aborted && !sameValue(before, last)) tell(last);
    return read ? last : null;
  }

  function readNow(): Promise<ListeningPorts | null> {
    reading ??= readOnce();
    return reading;
  }

  async function keepReading(): Promise<void> {
    for (const begunAt = performance.now(); !signal.aborted;) {
      await readNow();
      const maxMs = checked()?.mustListen ? MAX_AWAITED_PAUSE_MS : MAX_PAUSE_MS;
      await delay(growingPauseMs(begunAt, MIN_PAUSE_MS, maxMs), signal, false);
    }
  }

  void keepReading();
  return readNow;
}

/**
 * Connects to the ports that the service names, where the container's sockets cannot be read. An open port is
 * left alone from then on.
 */
async function probeNamed(
  { checked }: Pick<WatchedContainer, 'checked'>,
  open: number[] = [],
): Promise<ListeningPorts> {
  const { address, namedPorts = [] } = checked() ?? {};
  if (!address || namedPorts.length === 0) return undefined;
  const others = namedPorts.filter((port) => !open.includes(port));
  const outcomes = await Promise.all(others.map((port) => probeTcp(address, port, PORT_PROBE_MS)));
  if (outcomes.some((outcome) => outcome !== 'open' && outcome !== 'refused')) return undefined;
  return [...open, ...others.filter((_, at) => outcomes[at] === 'open')];
}
