/** `shoal host drain`: asks the agent to drain a host, and shows what it does. */

import type { ApiEnvelope, HostInfo } from '../../../protocol/base/contract/api.ts';
import type { MoveProgressLine, DrainResult, DrainedLine } from '../../../protocol/base/contract/moves.ts';
import { describeRemainder, drainLossLines } from '../../../protocol/base/words/moves.ts';
import { CommandError, EXIT } from '../../base/failure.ts';
import { durationText } from '../../base/output/output.ts';
import { ask } from '../../connection/confirm.ts';
import { type Context, sayJson, show } from '../../connection/context.ts';
import { untilOutOfDns } from '../domains/records.ts';
import { watchMoves } from '../moving.ts';
import { showOperation } from '../operation.ts';
import { watchDrain } from './drain-watch.ts';
import { orSilence } from './look.ts';
import type { WaitOptions } from './settle.ts';

export type DrainOptions = WaitOptions & { withData?: boolean; bwlimit?: number; yes?: boolean };

/** Asks for confirmation before tasks lose files, but only at a terminal: a script's drain goes on. */
async function isWanted(context: Context, host: string, withData: boolean): Promise<boolean> {
  const { stdin, stderr } = context.io;
  if (context.json || !stdin?.isTTY || !stderr.isTTY) return true;
  const { id, name } = (await context.call('GET /hosts/:host', { params: { host } })).data;
  const losses = drainLossLines((await context.call('GET /volumes', {})).data, id, withData);
  if (losses.length === 0) return true;
  for (const line of losses) context.tell(line);
  return ask(context, 'leaves files behind', `Drain ${name} anyway?`);
}

/** Ctrl-C cancels the data moves. Once the host is drained, Ctrl-C only ends the wait. */
export async function drain(
  context: Context,
  host: string,
  { withData = false, timeout, detach = false, bwlimit, yes = false }: DrainOptions,
): Promise<number> {
  if (!yes && !(await isWanted(context, host, withData))) {
    context.tell(`${host} was not drained`);
    return EXIT.failed;
  }
  const body = { withData, timeoutMs: detach ? 0 : timeout, bytesPerSecond: bwlimit };
  const moves = watchMoves(context);
  let drained: ApiEnvelope<HostInfo> | undefined;
  let since = 0;
  const noteDrained = (answer: ApiEnvelope<HostInfo>): void => {
    drained = answer;
    since = performance.now();
    if (!context.json || detach)
      show(context, answer, ({ name }) => `${name} is drained: its tasks are moving to other hosts`);
  };
  let data: DrainResult | undefined;
  try {
    const lines = context.operation('POST /hosts/:host/drain', { params: { host }, body });
    ({ data } = await showOperation<DrainResult, MoveProgressLine | DrainedLine>(context, lines, {
      cancels: () => withData && !drained,
      onCancel: moves.onCancel,
      onLine: (line) => ('drained' in line ? noteDrained(line.drained) : moves.onLine(line)),
    }));
  } catch (error) {
    if (!(drained && error instanceof CommandError && error.code === 'UNREACHABLE')) throw error;
  }
  if (detach) return EXIT.done;
  data ??= await watchDrain(context, drained!.data, since, timeout);
  const { converged, tasks, waitedMs } = data;
  const { name } = data.host;
  const isOut = !converged || (await orSilence(untilOutOfDns(context, name))).answer;
  if (isOut === null)
    context.tell(`warning: the agent is unreachable, so a DNS zone may still point to ${name}`);
  if (context.json) sayJson(context, { ...drained, converged, tasks });
  else if (converged) context.say(context.style.good(`${name} has no tasks left`));
  else {
    const more = tasks[0] ? `: \`shoal why ${tasks[0].name}\` shows the reason` : '';
    context.tell(`shoal: ${name} is not empty after ${durationText(waitedMs)}: ${describeRemainder(data)}${more}`);
  }
  return converged && isOut !== false ? EXIT.done : EXIT.failed;
}
