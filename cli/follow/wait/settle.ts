/** Waits until services run as specified and shows the progress. Ctrl-C ends only the wait. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';
import type { Fix } from '../../../protocol/base/contract/problems.ts';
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
import { causesOf, doneText, problemsOf, shortfallOf, warningsOf } from '../../base/words/end-words.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { fixLines } from '../problem-text.ts';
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

/** How to take back a deploy that has failed. */
export interface RollbackAdvice {
  /** the name that `shoal rollback` takes for the stack; undefined if that would miss a failed update */
  name: string | undefined;
  lines: string[];
  /** the rollback of the stack, or what to do if that would not help; absent: it is done already */
  fix?: Fix;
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
    .option('-d, --detach', 'do not wait');

/** The agents carry out an update, so they must hear of these options. */
export const releaseQuery = ({ monitor, allowDowntime }: ReleaseOptions): RolloutOptions => ({
  allowDowntime,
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

/**
 * Falls back to the stack's rollback: a deploy that has only timed out has no problem yet, but can still be
 * rolled back.
 */
function fixesAfter(standings: readonly ServiceProgress[], back?: RollbackAdvice | null): Fix[][] {
  if (back && !back.fix) return [];
  const { fixes } = shortfallOf(standings, back?.name);
  return fixes.flat().length === 0 && back?.fix ? [[back.fix]] : fixes;
}

/** The problems of `shoal status`, then the reason, and last the fixes. */
function failureLines(
  standings: ServiceProgress[],
  waitedMs: number,
  back?: RollbackAdvice | null,
): string[] {
  const { problems, what, why, advice } = shortfallOf(standings, back?.name);
  const lines = [
    ...problems,
    `shoal: ${what} after ${durationText(waitedMs)}: ${why}`,
    ...(back && !back.fix ? [] : [advice]),
    ...(back?.lines ?? []),
  ];
  return [...lines.map(oneLine), ...fixLines(fixesAfter(standings, back))];
}

/** The keys of `--json`. */
function outcomeKeys(standings: readonly ServiceProgress[], back?: RollbackAdvice | null) {
  const problems = problemsOf(standings);
  const differences = standings.flatMap(({ outcome }) => outcome?.findings ?? []);
  const fixes = mergeFixLists(fixesAfter(standings, back)).map(({ fix }) => fix);
  return {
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
  wayBack?: (causes: ServiceProgress[]) => Promise<RollbackAdvice | null>,
): Promise<number> => {
  const limits = { timeoutMs: timeout, monitorMs: monitor, ...scope };
  const { standings, isDone, waitedMs } = await wait(context, wanted, limits, isQuiet);
  const tasks = standings.flatMap(({ troubled }) => troubled);
  const shown = tasks.map((task) => ({ ...task, state: shownTaskState(task), message: taskMessage(task) }));
  if (!context.json && isDone) context.say(context.style.good(doneText(standings)));
  if (!context.json && shown.length > 0) context.say(taskTable(shown, context));
  const failure = (await finish?.(isDone, standings)) ?? [];
  const back = isDone ? null : await wayBack?.(causesOf(standings));
  if (!isDone) failure.push(...failureLines(standings, waitedMs, back));
  if (context.json)
    sayJson(context, {
      ...envelope,
      converged: failure.length === 0,
      tasks,
      ...outcomeKeys(standings, back),
    });
  return endWith(context, failure);
};
