/** Waits for one run of a scheduled job, and prints its output. Ctrl-C ends only the wait. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';
import type { JobInfo, JobRunReceipt } from '../../../protocol/base/contract/jobs.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import {
  decisiveTaskOfRun,
  describeJobRun,
  firstRunSince,
  isFailedJobResult,
  isJobRunOver,
} from '../../../protocol/base/words/job-words.ts';
import { CommandError, EXIT } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { endOnInterrupt } from '../../base/process/interrupt.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { logPrinter } from '../log-printer.ts';
import { orSilence } from './look.ts';

const POLL_MS = 250;
/** timeout for an agent that restarts, and for a host that takes the run */
const TIMEOUT_MS = 30_000;
/** a shorter wait is not reported, since a host may take the run at any moment */
const TELL_AFTER_MS = 2_000;
const LAST_LINES_MS = 15_000;

/** Returns the job once the run has ended. */
async function awaitEnd(
  context: Context,
  { id, service, scheduledAt }: JobRunReceipt,
): Promise<ApiEnvelope<JobInfo>> {
  let goodAt = performance.now();
  let told: string | null = null;
  for (; ; await sleep(POLL_MS)) {
    const { answer, silence } = await orSilence(
      context.call('GET /jobs/:service', { params: { service: id } }),
    );
    if (answer && isJobRunOver(answer.data, scheduledAt)) return answer;
    const job = answer?.data;
    const isBegun = job && firstRunSince(job, scheduledAt).length > 0;
    const why = silence ?? job?.waiting?.why ?? (isBegun || job?.waiting ? null : 'no host has started it');
    if (why === null) goodAt = performance.now();
    const waitedMs = performance.now() - goodAt;
    if (waitedMs >= TIMEOUT_MS) {
      const message = `stopped waiting for ${service} after ${durationText(waitedMs)}: ${why}; the run is not cancelled, and \`${shoalCommand('job', 'ls', service)}\` shows it`;
      throw new CommandError({ code: 'NOT_RUNNING', message });
    }
    if (why === null || why === told || waitedMs < TELL_AFTER_MS) continue;
    context.tell(`shoal: the run is waiting: ${oneLine(why)}`);
    told = why;
  }
}

/** Resolves with true if the output was printed to its end. */
async function printOutput(
  context: Context,
  { id, scheduledAt }: JobRunReceipt,
  abandon: AbortSignal,
): Promise<boolean> {
  const print = logPrinter(context, ({ stream, task }) =>
    stream === 'shoal' ? `shoal: ${oneLine(task)}: ` : '',
  );
  const query = { follow: true, untilEnd: true, run: scheduledAt };
  try {
    for await (const line of context.logs({ params: { service: id }, query, abandon })) await print(line);
    return true;
  } catch {
    return false;
  }
}

/** Returns the exit code of the run: that of a task that has failed, or 1 if that task has none. */
function report(context: Context, { scheduledAt }: JobRunReceipt, answer: ApiEnvelope<JobInfo>): number {
  const tasks = firstRunSince(answer.data, scheduledAt);
  if (context.json) sayJson(context, { ...answer, data: tasks });
  const task = decisiveTaskOfRun(tasks)!;
  if (!isFailedJobResult(task.result)) return EXIT.done;
  const { result, exitCode, message } = task;
  const code = result === 'failed' && exitCode !== null && exitCode > 0 ? exitCode : null;
  const why = code === null && message ? `: ${message}` : '';
  context.tell(oneLine(`shoal: ${task.task} on ${task.host}: ${describeJobRun(task)}${why}`));
  return code ?? EXIT.failed;
}

export async function followRun(context: Context, begun: JobRunReceipt): Promise<number> {
  const { service } = begun;
  const stopListening = endOnInterrupt(() =>
    context.tell(
      `stopped waiting; the run continues: \`${shoalCommand('job', 'ls', service)}\` shows its result`,
    ),
  );
  const over = new AbortController();
  const printed = printOutput(context, begun, over.signal);
  try {
    const answer = await awaitEnd(context, begun);
    // A slow reader of a pipe must get all lines, so only a lost host ends the output early.
    const isLost = firstRunSince(answer.data, begun.scheduledAt).some(({ result }) => result === 'lost');
    const late = isLost ? [sleep(LAST_LINES_MS, false, { ref: false })] : [];
    if (!(await Promise.race([printed, ...late])))
      context.tell(`shoal: the output is not complete here: \`${shoalCommand('logs', service)}\` shows it`);
    return report(context, begun, answer);
  } finally {
    over.abort();
    stopListening();
  }
}
