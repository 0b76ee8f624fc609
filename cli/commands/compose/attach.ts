/**
 * Follows the logs after `shoal compose up` without -d. Ctrl-C only detaches, so that a cancelled CI job
 * stops nothing.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { showLogs } from '../../actions/tasks/logs.ts';
import { EXIT } from '../../base/failure.ts';
import { createStyle } from '../../base/output/output.ts';
import { endNow } from '../../base/process/ending.ts';
import { endOnInterrupt } from '../../base/process/interrupt.ts';
import type { Context } from '../../connection/context.ts';
import type { Project } from './project.ts';

export interface FollowOptions {
  timestamps?: boolean;
  /** false with --no-log-prefix and --no-color */
  logPrefix?: boolean;
  color?: boolean;
}

const POLL_MS = 2_000;

/** Only a task that will not be restarted has an exit code. */
async function haveEnded(context: Context, names: readonly string[]): Promise<boolean> {
  const { data: tasks } = await context.call('GET /tasks', { query: {} });
  return tasks.every(({ service, exitCode }) => !names.includes(service) || typeof exitCode === 'number');
}

async function untilEnded(context: Context, names: readonly string[], signal: AbortSignal): Promise<number> {
  // If the agent is gone, the stream of the logs reports that.
  while (!(await haveEnded(context, names).catch(() => false))) await sleep(POLL_MS, null, { signal });
  return EXIT.done;
}

/**
 * Prints the lines after `since`, and returns the exit code. As in Compose, it ends once all tasks have
 * exited, unless `verdict` decides that. `names`: full names of services.
 */
export async function followUntilEnd(
  context: Context,
  project: Project,
  names: readonly string[],
  since: number,
  { timestamps, logPrefix, color }: FollowOptions,
  verdict?: (signal: AbortSignal) => Promise<number>,
): Promise<number> {
  // The deploy has already succeeded, so exit with 0 when the reader closes the pipe, as in
  // `up | grep -m1 ready`.
  if (!verdict) context.io.stdout.on?.('error', () => endNow(EXIT.done));
  const style = color === false ? createStyle(context.io.stdout, { NO_COLOR: '1' }) : context.style;
  const shown = { since, timestamps, prefix: logPrefix };
  if (!verdict && (await haveEnded(context, names))) {
    await showLogs({ ...context, style }, names, shown);
    return EXIT.done;
  }
  const over = new AbortController();
  const logs: Context['logs'] = (input) => context.logs({ ...input, abandon: over.signal });
  const detached = `detached; the services keep running, and \`${project.command('stop')}\` stops them`;
  const stopListening = endOnInterrupt(() => context.tell(detached));
  try {
    const printed = showLogs({ ...context, style, logs }, names, { ...shown, follow: true });
    const ended = verdict?.(over.signal) ?? untilEnded(context, names, over.signal);
    // The last lines may still be on their way from other hosts.
    const drained = ended.then((code) => sleep(POLL_MS, code, { signal: over.signal }));
    return await Promise.race([printed.then(() => (verdict ? ended : EXIT.done)), drained]);
  } finally {
    over.abort();
    stopListening();
  }
}
