/** Runs a container's own health check as soon as it listens, until it passes or Docker has a result (rule C89). */

import type { ObservedContainer } from '../../../protocol/base/engine.ts';
import { fromNanos } from '../../../protocol/base/time.ts';
import { type EarlyCheck, FIRST_EPHEMERAL_PORT } from '../../../protocol/reconcile/containers/early-check.ts';
import { delay, settledWithin } from '../../base/waiting.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { growingPauseMs, type Ports } from './ports.ts';
import type { Subject } from './watches.ts';

/** After this time a port that is unused, late or invisible no longer holds the check up. */
const PORTS_MS = 30_000;
const WORKER_MS = 1_000;
const LOOK_MS = 250;
const LATE_LOOK_MS = 500;
const MAX_CHECK_PAUSE_MS = 4_000;
/** A check that ends with `|| kill 1` exits with 0, so a pass counts only if the ports are still open this much later. */
const CONFIRM_MS = 250;
const HARM_MS = 5_000;
const DOCKER_TIMEOUT_MS = 30_000;
const DOCKER_GRACE_MS = 10_000;
/** The exit codes of a program that has ended at SIGTERM or SIGINT. */
const ORDERLY_ENDS = [0, 130, 143];

/** What the early checks of one container have found. */
export interface EarlyResult {
  hasPassed?: true;
  hasClosedPort?: true;
  lastCheckAt?: number;
}

interface Starting extends Pick<Subject, 'container' | 'isPaused' | 'signal'> {
  /** true while Docker has no result, and the agent does not stop the container */
  isStarting(): boolean;
  readPorts(): Promise<Ports>;
}

export async function checkEarly(
  engine: Engine,
  subject: Starting,
  plan: EarlyCheck,
  result: EarlyResult,
): Promise<void> {
  const { container, signal, isStarting, isPaused, readPorts } = subject;
  const ports = await waitForPorts(subject, plan);
  const begunAt = performance.now();
  for (let hasPassed = false; isStarting(); ) {
    const open = await readPorts();
    if (!isStarting()) return;
    if (open && ports.some((port) => !open.includes(port))) result.hasClosedPort = true;
    else if (hasPassed) result.hasPassed = true;
    if (result.hasClosedPort || result.hasPassed) return;
    if (!isPaused()) {
      // The command may end the container at any moment while it runs.
      result.lastCheckAt = Number.POSITIVE_INFINITY;
      const outcome = await runCheck(engine, container, plan.command);
      result.lastCheckAt = performance.now();
      // Docker cannot end the command, so another one would run beside it.
      if (outcome === 'timeout') return;
      hasPassed = outcome === 'passed';
    }
    await delay(hasPassed ? CONFIRM_MS : growingPauseMs(begunAt, LOOK_MS, MAX_CHECK_PAUSE_MS), signal, false);
  }
}

/** Returns the ports that are open once the checks may begin. */
async function waitForPorts(
  { signal, isStarting, readPorts }: Starting,
  plan: EarlyCheck,
): Promise<number[]> {
  const begunAt = performance.now();
  while (isStarting()) {
    const open = (await readPorts()) ?? [];
    const waitedMs = performance.now() - begunAt;
    const hasAll = open.length > 0 && plan.expectedPorts.every((port) => open.includes(port));
    const isOverdue = waitedMs >= (plan.isWorker ? WORKER_MS : PORTS_MS);
    if (hasAll || (isOverdue && (open.length > 0 || !plan.writesData)))
      return open.filter((port) => port < FIRST_EPHEMERAL_PORT);
    await delay(growingPauseMs(begunAt, 100, waitedMs < PORTS_MS ? LOOK_MS : LATE_LOOK_MS), signal, false);
  }
  return [];
}

async function runCheck(
  engine: Engine,
  { name, healthcheck }: ObservedContainer,
  command: string[],
): Promise<'passed' | 'failed' | 'timeout'> {
  const session = await engine.exec(name, { command, env: [], tty: false, input: false }).catch(() => null);
  if (!session) return 'failed';
  const run = async (): Promise<boolean> => {
    for await (const _ of session.output);
    return (await session.exitCode()) === 0;
  };
  const passes = run().catch(() => false);
  const hasEnded = await settledWithin(passes, fromNanos(healthcheck?.Timeout) || DOCKER_TIMEOUT_MS, {
    ref: false,
  });
  session.close();
  if (!hasEnded) return 'timeout';
  return (await passes) ? 'passed' : 'failed';
}

/** True if an early check may have ended the container. A program may take its grace period to end at a signal. */
export function isEndedByCheck({ lastCheckAt }: EarlyResult, ended: ObservedContainer): boolean {
  if (lastCheckAt === undefined || ended.isInterrupted || ended.isHalted || ended.oomKilled) return false;
  const graceMs = ORDERLY_ENDS.includes(ended.exitCode ?? -1) ? (ended.stopGraceMs ?? DOCKER_GRACE_MS) : 0;
  return performance.now() - lastCheckAt <= Math.max(HARM_MS, graceMs);
}
