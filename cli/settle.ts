/** Waits until services run as specified and shows the progress. Ctrl-C ends only the wait. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Envelope } from '../protocol/contract/api.ts';
import type { Standing, Wanted } from '../protocol/contract/standing.ts';
import { taskTable } from './commands/ps.ts';
import { type Context, sayJson } from './context.ts';
import { waitForServices } from './converge.ts';
import { detachable } from './detachable.ts';
import { parseMillis } from './duration.ts';
import { EXIT } from './failure.ts';
import { oneLine, span } from './output.ts';
import { taskLine } from './task-line.ts';

/** Options of commands that wait. */
export interface WaitOptions {
  timeout: number;
  detach?: boolean;
}

const DEFAULT_TIMEOUT_MS = 60_000;
/** limit for each service: more lines would push other services off the screen */
const SHOWN_TASKS = 8;

const parseTimeout = (text: string): number => {
  const ms = parseMillis(/^\d+$/.test(text) ? `${text}s` : text);
  if (ms === undefined) throw new InvalidArgumentError('Expected a duration such as 90s or 2m.');
  return ms;
};

export const withWaitOptions = (command: Command): Command =>
  command
    .addOption(
      new Option('--timeout <duration>', 'longest time to wait')
        .argParser(parseTimeout)
        .default(DEFAULT_TIMEOUT_MS, '60s'),
    )
    .option('-d, --detach', 'do not wait');

const standingLine = ({ name, running, desired, update, progress }: Standing): string =>
  [`${name}: ${running} of ${desired} run`, update, progress && oneLine(progress)]
    .filter((part) => part)
    .join(', ');

const allText = (all: number, finished: number): string => {
  if (finished === 0) return all === 1 ? '1 task runs' : `all ${all} tasks run`;
  const over = finished === 1 ? '1 task has finished' : `${finished} tasks have finished`;
  if (finished >= all) return finished === 1 ? over : `all ${over}`;
  return `${all - finished === 1 ? '1 task runs' : `${all - finished} tasks run`}, ${finished} finished`;
};

const sum = (standings: readonly Standing[], part: 'running' | 'finished'): number =>
  standings.reduce((total, standing) => total + standing[part], 0);

const sayEnd = (
  context: Context,
  standings: readonly Standing[],
  isDone: boolean,
  waitedMs: number,
): void => {
  if (isDone) {
    context.say(context.style.good(allText(sum(standings, 'running'), sum(standings, 'finished'))));
    return;
  }
  const late = standings.filter((standing) => !standing.isDone);
  const troubled = late.flatMap((standing) => standing.troubled);
  if (troubled.length > 0) context.say(taskTable(troubled, context));
  const what = late.every(({ running, desired }) => running >= desired) ? 'not done' : 'not all tasks run';
  context.tell(`shoal: ${what} after ${span(waitedMs)}: ${late.map(standingLine).join('; ')}`);
  const over = late.find(({ isLost }) => isLost)?.troubled.find(({ state }) => state === 'failed');
  const paused = late.filter(({ update }) => update === 'paused');
  if (paused.some(({ progress }) => progress !== null))
    context.tell('repeat this to let the update go on, or go back with `shoal rollback`');
  else if (paused.length > 0)
    context.tell('the update has stopped, and the old version runs: deploy another one');
  else if (over)
    context.tell(
      `\`shoal logs ${over.name}\` shows its output, and \`shoal update --force ${over.service}\` runs it again`,
    );
  else if (late.some(({ wentBack }) => wentBack))
    context.tell('the version before runs: repeat this to try the new one again');
  else if (troubled[0])
    context.tell(`\`shoal why ${troubled[0].name}\` shows the reason; shoal keeps trying`);
};

/** One line for the service and one for each of its tasks that does not run. */
const progressLines = (standing: Standing): string[] => {
  const shown = standing.troubled.slice(0, SHOWN_TASKS);
  const rest = standing.troubled.length - shown.length;
  return [standingLine(standing), ...shown.map(taskLine), ...(rest > 0 ? [`  and ${rest} more`] : [])];
};

const wait = async (context: Context, wanted: Wanted[], timeoutMs: number) => {
  const start = performance.now();
  const standings = await detachable(context, (progress) =>
    waitForServices(context, wanted, timeoutMs, (seen) => progress.show(seen.flatMap(progressLines))),
  );
  const isDone = standings.every((standing) => standing.isDone);
  return { standings, isDone, waitedMs: performance.now() - start };
};

/**
 * Waits as long as `waitOptions` says and returns the exit code. With --json it prints the agent's answer to the command
 * together with the outcome.
 */
export const settle = async (
  context: Context,
  wanted: Wanted[],
  waitOptions: WaitOptions,
  envelope: Envelope<unknown>,
): Promise<number> => {
  const { standings, isDone, waitedMs } = await wait(context, wanted, waitOptions.timeout);
  const tasks = standings.flatMap(({ troubled }) => troubled);
  if (context.json) sayJson(context, { ...envelope, converged: isDone, tasks });
  else sayEnd(context, standings, isDone, waitedMs);
  return isDone ? EXIT.done : EXIT.failed;
};
