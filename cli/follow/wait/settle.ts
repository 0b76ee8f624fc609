/** Waits until services run as specified and shows the progress. Ctrl-C ends only the wait. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';
import type {
  DeployedService,
  DowntimeOption,
  RolloutOptions,
} from '../../../protocol/base/contract/results.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import {
  distinctFailedOutputs,
  failedOutputLines,
  failedOutputRequests,
} from '../../../protocol/base/wait/failed-output.ts';
import type { WaitScope } from '../../../protocol/base/wait/scope.ts';
import { type ServiceProgress, unchangedService } from '../../../protocol/base/wait/standing.ts';
import { shownTaskState, taskMessage } from '../../../protocol/base/wait/wait-rows.ts';
import { DEFAULT_WAIT_TIMEOUT_MS, type WaitLimits } from '../../../protocol/base/wait/waiting.ts';
import { mergeFixLists } from '../../../protocol/base/words/fixes.ts';
import { EXIT } from '../../base/failure.ts';
import { sanitizeLine } from '../../base/output/harmless.ts';
import { oneLine } from '../../base/output/output.ts';
import { parseMillis } from '../../base/text/duration.ts';
import { endNotes } from '../../base/words/end-notes.ts';
import {
  causesOf,
  doneText,
  problemsOf,
  RELEASE_SERVES_TEXT,
  shortfallOf,
  verdictOf,
  warningsOf,
} from '../../base/words/end-words.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { fixLines } from '../problem-text.ts';
import { messageOption } from '../shipment.ts';
import { taskTable } from '../task-table.ts';
import { waitForServices } from './converge.ts';
import { detachable } from './detachable.ts';
import { createWaitDisplay } from './wait-display.ts';

export interface WaitOptions {
  timeout: number;
  detach?: boolean;
}

/** Options of commands that make a release, and wait for it. */
export interface ReleaseOptions extends DowntimeOption {
  timeout?: number;
  monitor?: number;
  message?: string | undefined;
  detach?: boolean;
}

export interface SettleOptions extends ReleaseOptions {
  scope?: WaitScope;
  /** hides the progress lines of a wait that goes well */
  isQuiet?: boolean;
  /**
   * runs after the wait and before the final output; returns the reasons, if any, why the command still fails
   */
  finish?: (isDone: boolean, standings: ServiceProgress[]) => Promise<string[]>;
}

export const parseTimeout = (text: string): number => {
  const ms = parseMillis(/^\d+$/.test(text) ? `${text}s` : text);
  if (ms === undefined) throw new InvalidArgumentError('Expected a duration such as 90s or 2m.');
  return ms;
};

export const withWaitOptions = (command: Command): Command =>
  command
    .addOption(
      new Option('--timeout <duration>', 'longest time to wait')
        .argParser(parseTimeout)
        .default(DEFAULT_WAIT_TIMEOUT_MS, '60s'),
    )
    .option('-d, --detach', 'do not wait');

const withWaitTimeout = (command: Command): Command =>
  command.option(
    '--timeout <duration>',
    'longest time to wait (default: 60s after the last progress)',
    parseTimeout,
  );

export const withScaleOptions = (command: Command): Command =>
  withWaitTimeout(command).option('-d, --detach', 'do not wait');

export const downtimeOption = (): Option =>
  new Option('--allow-downtime', 'do not wait for replicas that are down, or for other members of a cluster');

export const withReleaseOptions = (command: Command): Command =>
  withWaitTimeout(command)
    .addOption(downtimeOption())
    .option(
      '--monitor <duration>',
      'how long to monitor new tasks (default: 10s for the first, 5s for the others)',
      parseTimeout,
    )
    .addOption(messageOption())
    .option('-d, --detach', 'do not wait');

/** The agents carry out an update and keep its history, so they must hear of these options. */
export const releaseQuery = ({
  monitor,
  timeout,
  allowDowntime,
  message,
}: ReleaseOptions): RolloutOptions => ({
  message,
  allowDowntime,
  timeoutMs: timeout === undefined ? undefined : Math.round(timeout),
  monitorMs: monitor === undefined ? undefined : Math.round(monitor),
});

/** The agent itself gives up on other hosts sooner. */
const OUTPUT_MS = 5_000;

/** Leaves out jobs whose output the wait has printed. An error only costs the lines. */
async function tellFailedOutput(
  context: Context,
  standings: ServiceProgress[],
  waitedMs: number,
): Promise<void> {
  const causes = causesOf(standings).filter(({ hasOutput }) => !hasOutput);
  const asked = failedOutputRequests(causes, waitedMs).map((request) =>
    context
      .call('GET /services/:service/failed-output', { ...request, deadlineMs: OUTPUT_MS })
      .catch(() => null),
  );
  const outputs = distinctFailedOutputs((await Promise.all(asked)).map((answer) => answer?.data));
  for (const line of outputs.flatMap(failedOutputLines)) context.tell(sanitizeLine(line));
}

async function wait(
  context: Context,
  wanted: DeployedService[],
  limits: WaitLimits & WaitScope,
  isQuiet = false,
) {
  const start = performance.now();
  const standings = await detachable(context, (progress) =>
    waitForServices(context, wanted, limits, createWaitDisplay(context, progress, isQuiet)),
  );
  const waitedMs = performance.now() - start;
  await tellFailedOutput(context, standings, waitedMs);
  for (const note of endNotes(wanted, standings, limits.tasks !== undefined)) context.tell(`note: ${note}`);
  for (const warning of warningsOf(standings)) context.tell(`warning: ${oneLine(warning)}`);
  return { standings, isDone: standings.every(({ isDone }) => isDone), waitedMs };
}

/** The problems of `shoal status`, then the reason, and last the fixes. */
function failureLines(standings: ServiceProgress[], waitedMs: number): string[] {
  const { problems, what, why, advice, fixes } = shortfallOf(standings);
  const lines = [...problems, `shoal: ${what} after ${durationText(waitedMs)}: ${why}`, advice];
  return [...lines.map(oneLine), ...fixLines(fixes)];
}

/** The keys of `--json`. */
function outcomeKeys(standings: readonly ServiceProgress[]) {
  const problems = problemsOf(standings);
  const differences = standings.flatMap(({ outcome }) => outcome?.findings ?? []);
  const fixes = mergeFixLists(shortfallOf(standings).fixes).map(({ fix }) => fix);
  return {
    verdict: verdictOf(standings),
    ...(problems.length > 0 && { problems }),
    ...(fixes.length > 0 && { fixes }),
    ...(differences.length > 0 && { differences }),
  };
}

/**
 * Waits for the outcome of services whose version the command has not changed. `failure` has its last lines,
 * if it fails.
 */
export async function awaitOutcome(
  context: Context,
  names: readonly string[],
  limits: WaitLimits & WaitScope,
) {
  const answers = await Promise.all(
    [...new Set(names)].map((service) => context.call('GET /services/:service', { params: { service } })),
  );
  const wanted = answers.map(({ data }) => unchangedService(data));
  const { standings, isDone, waitedMs } = await wait(context, wanted, limits, true);
  const failure = isDone ? [] : failureLines(standings, waitedMs);
  return { failure, standings, keys: outcomeKeys(standings) };
}

/** Prints the last lines of a command, and returns its exit code. */
export function endWith(context: Context, failure: readonly string[]): number {
  for (const line of failure) context.tell(line);
  return failure.length === 0 ? EXIT.done : EXIT.failed;
}

/**
 * Waits as long as the options say and returns the exit code. With --json it prints the agent's answer to the
 * command together with the outcome.
 */
export const settle = async (
  context: Context,
  wanted: DeployedService[],
  { timeout, monitor, scope, isQuiet, finish }: SettleOptions,
  envelope: ApiEnvelope<unknown>,
): Promise<number> => {
  const limits = { timeoutMs: timeout, monitorMs: monitor, ...scope };
  const { standings, isDone, waitedMs } = await wait(context, wanted, limits, isQuiet);
  const tasks = standings.flatMap(({ troubled }) => troubled);
  const shown = tasks.map((task) => ({ ...task, state: shownTaskState(task), message: taskMessage(task) }));
  if (!context.json && isDone) context.say(context.style.good(doneText(standings)));
  if (!context.json && shown.length > 0) context.say(taskTable(shown, context));
  const failure = (await finish?.(isDone, standings)) ?? [];
  if (!isDone) failure.push(...failureLines(standings, waitedMs));
  else if (failure.length > 0 && verdictOf(standings) === 'worked') failure.push(RELEASE_SERVES_TEXT);
  if (context.json)
    sayJson(context, {
      ...envelope,
      converged: failure.length === 0,
      tasks,
      ...outcomeKeys(standings),
    });
  return endWith(context, failure);
};
