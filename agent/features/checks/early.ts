/**
 * Runs a container's own health check as soon as it listens, until it passes or Docker has a result
 * (rule C89).
 */

import type { ObservedContainer } from '../../../protocol/base/engine.ts';
import { nanosToMs } from '../../../protocol/base/time.ts';
import {
  type EarlyHealthCheck,
  FIRST_EPHEMERAL_PORT,
} from '../../../protocol/reconcile/containers/early-check.ts';
import { delay, settledWithin } from '../../base/waiting.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { growingPauseMs, type ReadListeningPorts } from './ports.ts';
import type { WatchedContainer } from './watches.ts';

/** After this time a port that is unused, late or invisible no longer holds the check up. */
const PORTS_MS = 30_000;
const WORKER_MS = 1_000;
const FIRST_LOOK_MS = 100;
const LOOK_MS = 250;
const LATE_LOOK_MS = 500;
const MAX_CHECK_PAUSE_MS = 4_000;
/**
 * A check that ends with `|| kill 1` exits with 0, so a pass counts only if the ports are still open this
 * much later.
 */
const CONFIRM_MS = 250;
const HARM_MS = 5_000;
const DOCKER_TIMEOUT_MS = 30_000;
const DOCKER_GRACE_MS = 10_000;
/** The exit codes of a program that has ended at SIGTERM or SIGINT. */
const ORDERLY_ENDS = [0, 130, 143];

/** What the early checks of one container have found. */
export interface EarlyHealthResult {
  hasPassed?: true;
  /** when the check began whose pass still stands; Unix ms, as Docker dates its own checks */
  passedAt?: number | undefined;
  hasClosedPort?: true;
  lastCheckAt?: number;
}

interface Starting extends Pick<WatchedContainer, 'container' | 'isPaused' | 'signal'> {
  /** true while Docker has no result, and the agent does not stop the container */
  isStarting(): boolean;
  readPorts: ReadListeningPorts;
}

export async function runEarlyHealthCheck(
  engine: Engine,
  subject: Starting,
  plan: EarlyHealthCheck,
  result: EarlyHealthResult,
): Promise<void> {
  const { container, signal, isStarting, isPaused, readPorts } = subject;
  const timeoutMs = nanosToMs(container.healthcheck?.Timeout) || DOCKER_TIMEOUT_MS;
  const ports = await waitForPorts(subject, plan);
  const begunAt = performance.now();
  let checkedAt = 0;
  for (let hasPassed = false; isStarting();) {
    const open = await readPorts();
    if (!isStarting()) return;
    if (open && ports.some((port) => !open.includes(port))) result.hasClosedPort = true;
    else if (hasPassed && open !== null) Object.assign(result, { hasPassed, passedAt: checkedAt });
    if (result.hasClosedPort || result.passedAt !== undefined) return;
    hasPassed = false;
    if (open !== null && !isPaused()) {
      // The command may end the container at any moment while it runs.
      const dueAt = performance.now() + timeoutMs;
      result.lastCheckAt = dueAt;
      checkedAt = Date.now();
      hasPassed = (await succeeds(engine, subject, plan.command)) && performance.now() <= dueAt;
      result.lastCheckAt = performance.now();
    }
    await delay(hasPassed ? CONFIRM_MS : growingPauseMs(begunAt, LOOK_MS, MAX_CHECK_PAUSE_MS), signal, false);
  }
}

/** Returns the ports that are open once the checks may begin. */
async function waitForPorts(
  { signal, isStarting, readPorts }: Starting,
  plan: EarlyHealthCheck,
): Promise<number[]> {
  const begunAt = performance.now();
  while (isStarting()) {
    const open = ((await readPorts()) ?? []).filter(
      (port) => port < FIRST_EPHEMERAL_PORT || plan.expectedPorts.includes(port),
    );
    const waitedMs = performance.now() - begunAt;
    const expected = plan.expectedPorts.length > 0 ? plan.expectedPorts : open;
    const found = expected.filter((port) => open.includes(port)).length;
    const isOverdue = waitedMs >= (plan.isWorker ? WORKER_MS : PORTS_MS);
    if (found > 0 && found === expected.length) return open;
    if (isOverdue && (found > 0 || !plan.needsOpenPort)) return open;
    await delay(
      growingPauseMs(begunAt, FIRST_LOOK_MS, waitedMs < PORTS_MS ? LOOK_MS : LATE_LOOK_MS),
      signal,
      false,
    );
  }
  return [];
}

/**
 * Docker cannot end the command, so this waits for it beyond its timeout, and no second one runs beside it.
 */
async function succeeds(
  engine: Engine,
  { container, isStarting }: Starting,
  command: string[],
): Promise<boolean> {
  const session = await engine
    .exec(container.name, { command, env: [], tty: false, input: false })
    .catch(() => null);
  if (!session) return false;
  let code: number | undefined;
  const run = async (): Promise<void> => {
    for await (const _ of session.output);
    code = await session.exitCode();
  };
  const running = run();
  while (!(await settledWithin(running, LATE_LOOK_MS, { ref: false })) && isStarting());
  session.close();
  return code === 0;
}

/**
 * True if an early check may have ended the container. An orderly end may take its time, so it counts for the
 * grace period, and for twice that while Docker has no result. Any other end after a pass is a crash.
 */
export function mayCheckHaveKilled(
  { lastCheckAt, hasPassed }: EarlyHealthResult,
  before: ObservedContainer,
  ended: ObservedContainer,
): boolean {
  if (lastCheckAt === undefined || ended.isInterrupted || ended.isHalted || ended.oomKilled) return false;
  const afterMs = performance.now() - lastCheckAt;
  const isOrderly = ORDERLY_ENDS.includes(ended.exitCode ?? -1);
  const graceMs = Math.max(HARM_MS, ended.stopGraceMs ?? DOCKER_GRACE_MS);
  if (isOrderly) return afterMs <= (before.health === 'starting' ? 2 * graceMs : graceMs);
  return !hasPassed && afterMs <= HARM_MS;
}
