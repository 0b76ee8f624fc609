import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Healthcheck } from '../../../../protocol/base/contract/spec.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { resetOomScore } from '../../../base/system/oom.ts';
import { delay, MAX_TIMER_MS, settledWithin } from '../../../base/waiting.ts';
import { failedHealthcheckText } from '../last-words.ts';
import { signalProcessGroup } from './group.ts';
import type { ProcessRecord } from './state.ts';

type Health = ProcessRecord['health'];

/** Docker's defaults. */
const DEFAULTS = { intervalMs: 30_000, timeoutMs: 30_000, startPeriodMs: 0, retries: 3 };
const NANOS_PER_MS = 1e6;
const KILLED = 137;

/** The command of a health check, or null if there is none. */
export function healthcheckCommand(check: Healthcheck | undefined): string[] | null {
  const [kind, ...rest] = check?.Test ?? [];
  if (kind === 'CMD' && rest.length > 0) return rest;
  if (kind === 'CMD-SHELL' && rest[0]) return ['/bin/sh', '-c', rest[0]];
  return null;
}

/**
 * Runs health checks like Docker. The first check runs after one interval. Failures in the start period do
 * not count until one check has succeeded. After `Retries` failures in a row the container is unhealthy. Ends
 * with `over`.
 */
export async function superviseHealth(
  stored: ProcessRecord,
  firstAfterMs: number | undefined,
  changed: (health: Health, probe?: string) => void,
  over: AbortSignal,
): Promise<void> {
  const command = healthcheckCommand(stored.healthcheck);
  if (!command) return;
  const { intervalMs, timeoutMs, startPeriodMs, retries } = settingsOf(stored.healthcheck);
  let health: Health = stored.health;
  let failures = 0;
  await delay(firstAfterMs ?? intervalMs, over);
  while (!over.aborted) {
    const complaint = await probe(stored, command, timeoutMs, over).catch((err: unknown) => oneLineOf(err));
    if (over.aborted) return;
    const succeeded = complaint === null;
    const starting = health === 'starting' && Date.now() - stored.startedMs < startPeriodMs;
    failures = succeeded || starting ? 0 : failures + 1;
    const next = succeeded ? 'healthy' : failures >= retries ? 'unhealthy' : health;
    if (next !== health) changed(next, complaint ?? undefined);
    health = next;
    await delay(intervalMs, over);
  }
}

function settingsOf(check: Healthcheck | undefined): typeof DEFAULTS {
  const ms = (nanos: number | undefined, otherwise: number) => (nanos ? nanos / NANOS_PER_MS : otherwise);
  return {
    intervalMs: ms(check?.Interval, DEFAULTS.intervalMs),
    timeoutMs: ms(check?.Timeout, DEFAULTS.timeoutMs),
    startPeriodMs: ms(check?.StartPeriod, DEFAULTS.startPeriodMs),
    retries: check?.Retries || DEFAULTS.retries,
  };
}

/** Docker keeps this much of a check's output. */
const OUTPUT_BYTES = 4_096;
/** A process that the check has left behind may hold its output open, so wait only this long. */
const OUTPUT_MS = 200;

/**
 * Null if the command ended with 0 in time, else its output. A command that takes too long is killed with its
 * children.
 */
function probe(
  stored: ProcessRecord,
  command: string[],
  timeoutMs: number,
  over: AbortSignal,
): Promise<string | null> {
  const [program = '', ...args] = command;
  const { env, workingDir: cwd, uid, gid } = stored;
  return new Promise((resolve) => {
    // The streams are missing if this process has no descriptors left.
    const child: ChildProcess = spawn(program, args, {
      cwd,
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      ...(uid === undefined ? {} : { uid }),
      ...(gid === undefined ? {} : { gid }),
    });
    resetOomScore(child);
    let output = '';
    let isLate = false;
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (bytes: Buffer) => {
        if (output.length < OUTPUT_BYTES) output += bytes.toString('utf8');
      });
    const kill = () => child.pid !== undefined && signalProcessGroup(child.pid, 'SIGKILL');
    const timer = setTimeout(
      () => {
        isLate = true;
        kill();
      },
      Math.min(timeoutMs, MAX_TIMER_MS),
    );
    over.addEventListener('abort', kill, { once: true });
    const done = (complaint: string | null) => {
      clearTimeout(timer);
      over.removeEventListener('abort', kill);
      child.stdout?.destroy();
      child.stderr?.destroy();
      resolve(complaint);
    };
    child.once('error', (err) => done(err.message));
    child.once('exit', async (code) => {
      if (code === 0) return done(null);
      await settledWithin(once(child, 'close'), OUTPUT_MS);
      done(
        isLate ? `it took longer than ${timeoutMs / 1000} s` : failedHealthcheckText(output, code ?? KILLED),
      );
    });
  });
}
