/** Asks a container by HTTP whether it is well (rule C31), or waits until it listens (rule C32). */

import type { ObservedContainer } from '../../../protocol/base/engine.ts';
import { readHttpCheck } from '../../../protocol/base/formats/check.ts';
import { HTTP_PORT } from '../../../protocol/base/formats/route.ts';
import { nanosToMs } from '../../../protocol/base/time.ts';
import type { ContainerCheckPlan } from '../../../protocol/views/queries/checks.ts';
import { unproxiedRequest } from '../../../protocol/views/queries/front-pages.ts';
import { createBackoff, delay } from '../../base/waiting.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import { probeHttp } from '../domains/probe.ts';

export type HealthFinding = Partial<
  Pick<ObservedContainer, 'health' | 'probe' | 'isCheckRefused' | 'isNotListening'>
>;
type Fault = Pick<HealthFinding, 'probe' | 'isCheckRefused'>;

export interface WatchedContainer {
  container: ObservedContainer;
  checked(): ContainerCheckPlan | null;
  isPaused(): boolean;
  /** aborts when the container has ended */
  signal: AbortSignal;
  tell(found: HealthFinding): void;
}

/** The times of a check whose service has no `healthcheck`. */
const USUAL = { intervalMs: 5_000, timeoutMs: 5_000, startMs: 30_000, retries: 3 };
const STARTING_EVERY_MS = 500;
/** The statuses below 500 that ask the client to try again. */
const TRY_LATER = [408, 425, 429];
export const PORT_PROBE_MS = 1_000;

/**
 * Starts the watch that the container needs, if any. Returns the finding that applies until the watch reports
 * another.
 */
export function startHealthWatch(subject: WatchedContainer): HealthFinding {
  const { container } = subject;
  const checked = subject.checked();
  const check = readHttpCheck(container.check ?? '');
  if (check) {
    // Without its service, as after a lost store, a container must not be taken for starting and replaced.
    const isHealthy = checked?.wasHealthy ?? true;
    void keepChecking(subject, check, isHealthy);
    return { health: isHealthy ? 'healthy' : 'starting' };
  }
  if (container.health !== 'none' || !checked?.ports.length || !checked.wasNotListening) return {};
  void untilListening(subject);
  return { isNotListening: true };
}

/** Only a refusal counts. An agent that cannot reach the container at all must hold no update up. */
async function untilListening({ checked, signal, tell }: WatchedContainer): Promise<void> {
  const pauses = createBackoff(50, 1_000);
  for (; !signal.aborted; await delay(pauses.next(), signal, false)) {
    const { address = null, ports = [] } = checked() ?? {};
    const outcomes = await Promise.all(
      ports.map((port) => address && probeTcp(address, port, PORT_PROBE_MS)),
    );
    if (outcomes.length === 0 || outcomes.some((outcome) => outcome !== 'refused')) return tell({});
  }
}

async function keepChecking(
  subject: WatchedContainer,
  { port, path }: { port: number | null; path: string },
  wasHealthy: boolean,
): Promise<void> {
  const { container, checked, isPaused, signal, tell } = subject;
  const { Interval = 0, Timeout = 0, StartPeriod = 0, Retries } = container.healthcheck ?? {};
  const [intervalMs, timeoutMs] = [
    nanosToMs(Interval) || USUAL.intervalMs,
    nanosToMs(Timeout) || USUAL.timeoutMs,
  ];
  const startEndsAt = performance.now() + (nanosToMs(StartPeriod) || USUAL.startMs);
  let health: ObservedContainer['health'] = wasHealthy ? 'healthy' : 'starting';
  let failures = 0;
  let last: string | undefined;
  let told: string | undefined;
  const isStarting = (): boolean => health === 'starting' && performance.now() < startEndsAt;
  do {
    const where = checked();
    if (!where || isPaused()) continue;
    const fault = await faultOf(where, port ?? HTTP_PORT, path, timeoutMs);
    failures = fault === null || isStarting() || isPaused() ? 0 : failures + 1;
    // While unhealthy, report a new fault only once it repeats. Otherwise a check that alternates between two
    // faults would rewrite its claim each time.
    const isNews = health !== 'unhealthy' || (fault?.probe === last && last !== told);
    last = fault?.probe;
    if (fault === null && health !== 'healthy') {
      health = 'healthy';
      tell({ health });
    } else if (fault !== null && failures >= (Retries || USUAL.retries) && isNews) {
      health = 'unhealthy';
      told = fault.probe;
      tell({ health, ...fault });
    }
  } while (
    await delay(isStarting() ? STARTING_EVERY_MS : intervalMs, signal, false).then(() => !signal.aborted)
  );
}

/**
 * Returns null for a status from 200 to 399. After a refusal or a loop it tries the next domain, and at last
 * `localhost` without the proxy's headers, since some health paths are closed to visitors.
 */
async function faultOf(
  { address, targets }: ContainerCheckPlan,
  port: number,
  path: string,
  ms: number,
): Promise<Fault | null> {
  const asked = `GET ${path} at port ${port}`;
  if (address === null) return { probe: `${asked}: the container has no address` };
  let refusal: Fault | null = null;
  for (const target of [...targets, unproxiedRequest(`localhost:${port}`, path)]) {
    const { status, flaw, error } = await probeHttp(`${address}:${port}`, target, ms);
    if (error !== undefined) return refusal ?? { probe: `${asked}: ${error}` };
    if (status >= 500) return { probe: `${asked} answered ${status}` };
    if (status < 400 && !flaw) return null;
    const result = flaw ? 'redirected in a loop' : `answered ${status}`;
    refusal ??= { probe: `${asked} ${result}`, isCheckRefused: !TRY_LATER.includes(status) };
  }
  return refusal;
}
