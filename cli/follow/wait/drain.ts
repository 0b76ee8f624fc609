/** `shoal host drain`: asks the agent to drain a host, and shows what it does. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiEnvelope, HostInfo } from '../../../protocol/base/contract/api.ts';
import type {
  DrainedLine,
  DrainRemainder,
  DrainResult,
  MoveProgressLine,
} from '../../../protocol/base/contract/moves.ts';
import type { RestartedTask } from '../../../protocol/base/contract/sessions.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import {
  containerCountOn,
  describeDrainRemainder,
  drainRemainderLines,
  isDrainComplete,
} from '../../../protocol/base/words/moves.ts';
import { CommandError, EXIT, unreachable } from '../../base/failure.ts';
import { sanitizeLine } from '../../base/output/harmless.ts';
import { createConsent } from '../../connection/consent.ts';
import { type Context, sayJson, show } from '../../connection/context.ts';
import { untilOutOfDns } from '../domains/records.ts';
import { watchMoves } from '../moving.ts';
import { showOperation } from '../operation.ts';
import { detachable } from './detachable.ts';
import { orSilence } from './look.ts';
import { tellRestart, untilRestarted } from './restarted.ts';
import type { WaitOptions } from './settle.ts';

export type DrainOptions = WaitOptions & { withData?: boolean; bwlimit?: number; yes?: boolean };

/**
 * Ctrl-C cancels the data moves. Once the host is drained, Ctrl-C only ends the wait. With the default
 * timeout, the moved tasks get as long as after `volume move`.
 */
export async function drain(
  context: Context,
  host: string,
  { withData = false, timeout, detach = false, bwlimit, yes = false }: DrainOptions,
  isDefaultTimeout = false,
): Promise<number> {
  const body = { withData, timeoutMs: detach ? 0 : timeout, bytesPerSecond: bwlimit };
  const moves = watchMoves(context);
  let drained: ApiEnvelope<HostInfo> | undefined;
  let since = 0;
  let moved: RestartedTask[] = [];
  const noteDrained = ({ drained: answer, restarting = [] }: DrainedLine): void => {
    moved = restarting;
    drained = answer;
    since = performance.now();
    if (!context.json || detach)
      show(context, answer, ({ name }) => `${name} is drained: its tasks are moving to other hosts`);
  };
  let data: DrainResult | undefined;
  const run = (confirm: string | undefined) => {
    const lines = context.operation('POST /hosts/:host/drain', {
      params: { host },
      query: { confirm },
      body,
    });
    return showOperation<DrainResult, MoveProgressLine | DrainedLine>(context, lines, {
      cancels: () => withData && !drained,
      onCancel: moves.onCancel,
      onLine: (line) => ('drained' in line ? noteDrained(line) : moves.onLine(line)),
    });
  };
  try {
    ({ data } = await createConsent(context, yes).send(run));
  } catch (error) {
    if (!(drained && error instanceof CommandError && error.code === 'UNREACHABLE')) throw error;
  }
  if (detach) return EXIT.done;
  data ??= await watchDrain(context, drained!.data, since, timeout);
  const { converged, tasks, waitedMs } = data;
  const { name } = data.host;
  const limitMs = isDefaultTimeout ? undefined : Math.max(0, timeout - waitedMs);
  const restart = converged && moved.length > 0 ? await untilRestarted(context, moved, limitMs) : null;
  const isUp = restart?.isDone ?? converged;
  const isOut = !converged || (await orSilence(untilOutOfDns(context, name))).answer;
  if (isOut === null)
    context.tell(`warning: the agent is unreachable, so a DNS zone may still point to ${name}`);
  if (context.json) sayJson(context, { ...drained, converged: isUp, tasks: restart?.late ?? tasks });
  else if (converged) {
    if (restart)
      tellRestart(context, restart, moved.length, `${name} is drained, but not all moved tasks are running`);
    if (isUp) context.say(context.style.good(`${name} has no tasks left`));
  } else {
    const more = tasks[0] ? `: \`${shoalCommand('why', tasks[0].name)}\` shows the reason` : '';
    context.tell(
      `shoal: ${name} is not empty after ${durationText(waitedMs)}: ${describeDrainRemainder(data)}${more}`,
    );
  }
  return isUp && isOut !== false ? EXIT.done : EXIT.failed;
}

const POLL_MS = 250;

async function leftOn(context: Context, host: string, heardMs: number): Promise<DrainRemainder> {
  const { data } = await context.call('GET /tasks', { query: { host } });
  const tasks = data.filter(({ state }) => state !== 'finished');
  if (tasks.length > 0) return { tasks, containers: 0 };
  const found = (await context.call('GET /hosts', {})).data.find(({ id }) => id === host);
  return { tasks, containers: found ? containerCountOn(found, heardMs) : 0 };
}

/**
 * Waits for a drained host by polling, after a restart of the agent has ended its drain operation. `since`:
 * `performance.now()` when the host was drained. Throws if the agent does not answer when the time is up.
 */
const watchDrain = (
  context: Context,
  host: HostInfo,
  since: number,
  timeoutMs: number,
): Promise<DrainResult> =>
  detachable(context, async (progress) => {
    let heardSince = performance.now();
    for (;;) {
      const { answer: left, silence } = await orSilence(
        leftOn(context, host.id, performance.now() - heardSince),
      );
      if (!left) heardSince = performance.now();
      const waitedMs = Math.round(performance.now() - since);
      if (left && (isDrainComplete(left) || waitedMs >= timeoutMs))
        return { host, ...left, converged: isDrainComplete(left), waitedMs };
      if (waitedMs >= timeoutMs)
        throw unreachable(
          `${host.name} stays drained, but the agent no longer answers (${silence}): \`shoal ps\` on another host shows whether its tasks have moved`,
        );
      progress.show(
        left ? drainRemainderLines(left, host.name).map(sanitizeLine) : [`waiting for the agent: ${silence}`],
      );
      await sleep(POLL_MS);
    }
  });
