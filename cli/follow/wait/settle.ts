/** Waits until services run as specified and shows the progress. Ctrl-C ends only the wait. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Envelope } from '../../../protocol/base/contract/api.ts';
import type { Wanted } from '../../../protocol/base/contract/results.ts';
import type { Standing } from '../../../protocol/base/wait/standing.ts';
import { shownState, taskText } from '../../../protocol/base/wait/wait-rows.ts';
import { DEFAULT_TIMEOUT_MS } from '../../../protocol/base/wait/waiting.ts';
import { EXIT } from '../../base/failure.ts';
import { oneLine, span } from '../../base/output/output.ts';
import { parseMillis } from '../../base/text/duration.ts';
import { causesOf, doneText, shortfallOf } from '../../base/words/end-words.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import type { Details } from '../../connection/details.ts';
import { taskTable } from '../task-table.ts';
import { waitForServices } from './converge.ts';
import { detachable } from './detachable.ts';
import { createWaitDisplay } from './wait-display.ts';

/** Options of commands that wait. */
export interface WaitOptions {
  timeout: number;
  detach?: boolean;
}

/** Options of commands that make a release, and wait for it. */
export interface ReleaseOptions {
  timeout?: number;
  monitor?: number;
  detach?: boolean;
}

interface SettleOptions extends ReleaseOptions {
  /** holds back the progress lines of a wait that goes well */
  details?: Details;
  /** a last check once all tasks run, which itself says why it fails */
  verify?: () => Promise<boolean>;
}

/** How to take back a deploy that has failed. */
export interface WayBack {
  /** the name that `shoal rollback` takes for the stack; undefined if that would miss a failed update */
  name: string | undefined;
  lines: string[];
}

export const parseTimeout = (text: string): number => {
  const ms = parseMillis(/^\d+$/.test(text) ? `${text}s` : text);
  if (ms === undefined) throw new InvalidArgumentError('Expected a duration such as 90s or 2m.');
  return ms;
};

export const withWaitOptions = (command: Command, forWhat = ''): Command =>
  command
    .addOption(
      new Option('--timeout <duration>', `longest time to wait${forWhat}`)
        .argParser(parseTimeout)
        .default(DEFAULT_TIMEOUT_MS, '60s'),
    )
    .option('-d, --detach', `do not wait${forWhat}`);

const withWaitTimeout = (command: Command): Command =>
  command.option(
    '--timeout <duration>',
    'longest time to wait (default: 60s after the last progress)',
    parseTimeout,
  );

export const withScaleOptions = (command: Command): Command =>
  withWaitTimeout(command).option('-d, --detach', 'do not wait');

export const withReleaseOptions = (command: Command): Command =>
  withWaitTimeout(command)
    .option(
      '--monitor <duration>',
      'how long to monitor new tasks (default: 10s for the first, 5s for the others)',
      parseTimeout,
    )
    .option('-d, --detach', 'do not wait');

/** The agents watch the tasks of an update, so they must hear of `--monitor`. */
export const monitorQuery = ({ monitor }: ReleaseOptions): { monitorMs?: number } => ({
  monitorMs: monitor === undefined ? undefined : Math.round(monitor),
});

const sayEnd = (
  context: Context,
  standings: readonly Standing[],
  isDone: boolean,
  waitedMs: number,
  stack?: string,
): void => {
  if (isDone) {
    context.say(context.style.good(doneText(standings)));
    return;
  }
  const late = standings.filter((standing) => !standing.isDone);
  const troubled = late.flatMap((standing) => standing.troubled);
  const shown = troubled.map((task) => ({ ...task, state: shownState(task), message: taskText(task) }));
  if (shown.length > 0) context.say(taskTable(shown, context));
  const { what, why, advice } = shortfallOf(standings, stack);
  context.tell(`shoal: ${what} after ${span(waitedMs)}: ${oneLine(why)}`);
  if (advice) context.tell(advice);
};

const wait = async (context: Context, wanted: Wanted[], { timeout, monitor, details }: SettleOptions) => {
  const limits = { timeoutMs: timeout, monitorMs: monitor };
  const start = performance.now();
  const standings = await detachable(context, (progress) =>
    waitForServices(context, wanted, limits, createWaitDisplay(context, progress, details)),
  );
  const isDone = standings.every((standing) => standing.isDone);
  if (!isDone) details?.release();
  return { standings, isDone, waitedMs: performance.now() - start };
};

/**
 * Waits as long as `waitOptions` says and returns the exit code. With --json it prints the agent's answer to the command
 * together with the outcome.
 */
export const settle = async (
  context: Context,
  wanted: Wanted[],
  waitOptions: SettleOptions,
  envelope: Envelope<unknown>,
  wayBack?: (causes: Standing[]) => Promise<WayBack | null>,
): Promise<number> => {
  const { standings, isDone, waitedMs } = await wait(context, wanted, waitOptions);
  const tasks = standings.flatMap(({ troubled }) => troubled);
  const back = isDone ? null : await wayBack?.(causesOf(standings));
  if (!context.json) sayEnd(context, standings, isDone, waitedMs, back?.name);
  const converged = isDone && ((await waitOptions.verify?.()) ?? true);
  if (context.json) sayJson(context, { ...envelope, converged, tasks });
  if (back) context.tell(back.lines.join('\n'));
  return converged ? EXIT.done : EXIT.failed;
};
