/** Keeps track of the TCP ports that a container listens on, for as long as it runs (rule C57). */

import { sameValue } from '../../../protocol/base/wire/same.ts';
import { delay } from '../../base/waiting.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import { CONNECT_MS, type Subject } from './watches.ts';

/** Undefined: this host cannot tell. */
export type Ports = number[] | undefined;

const MIN_PAUSE_MS = 100;
const MAX_PAUSE_MS = 30_000;
/** The longest pause while an update waits for the container. */
const MAX_AWAITED_PAUSE_MS = 1_000;
/** Programs mostly open their ports early, so each pause is this share of the time so far. */
const PAUSE_SHARE = 0.25;

/** Calls `tell` whenever the ports have changed, at first from `known`. */
export async function watchPorts(
  subject: Pick<Subject, 'container' | 'checked' | 'signal'>,
  open: NonNullable<Engine['listening']>,
  known: Ports,
  tell: (ports: Ports) => void,
): Promise<void> {
  const { container, checked, signal } = subject;
  const begunAt = performance.now();
  let last = known;
  let read: (() => Promise<Ports>) | undefined;
  for (let isRetry = false; !signal.aborted; isRetry = true) {
    let ports = last;
    try {
      read ??= (await open(container.id, isRetry)) ?? (() => probeNamed(subject, last));
      ports = await read();
    } catch {
      // The engine is busy, or the container has ended or has another process by now.
      read = undefined;
    }
    if (signal.aborted) return;
    if (!sameValue(ports, last)) tell(ports);
    last = ports;
    const pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_SHARE * (performance.now() - begunAt));
    await delay(
      Math.min(pauseMs, checked()?.mustListen ? MAX_AWAITED_PAUSE_MS : MAX_PAUSE_MS),
      signal,
      false,
    );
  }
}

/** Connects to the ports that the service names, where the container's sockets cannot be read. An open port is left alone from then on. */
async function probeNamed({ checked }: Pick<Subject, 'checked'>, open: number[] = []): Promise<Ports> {
  const { address, namedPorts = [] } = checked() ?? {};
  if (!address || namedPorts.length === 0) return undefined;
  const others = namedPorts.filter((port) => !open.includes(port));
  const outcomes = await Promise.all(others.map((port) => probeTcp(address, port, CONNECT_MS)));
  if (outcomes.some((outcome) => outcome !== 'open' && outcome !== 'refused')) return undefined;
  return [...open, ...others.filter((_, at) => outcomes[at] === 'open')];
}
