/** Stops services and stacks. */
import type { ServiceInfo } from '../../../protocol/base/contract/api.ts';
import { tasksStoppedMessage } from '../../../protocol/base/words/stopped.ts';
import { EXIT } from '../../base/failure.ts';
import { type Context, sayJson, show } from '../../connection/context.ts';
import { resultTable, tellResults } from '../../follow/results.ts';
import { detachable } from '../../follow/wait/detachable.ts';
import { pollAgentUntil } from '../../follow/wait/look.ts';
import type { ReleaseOptions } from '../../follow/wait/settle.ts';

/** Longer than the grace periods of most stacks together. */
const WAIT_MS = 600_000;

export async function stopAll(
  context: Context,
  names: string[],
  { timeout, detach }: ReleaseOptions,
): Promise<number> {
  const answer = await context.call('POST /stop', { body: { names } });
  const envelope = { ...answer, data: answer.data.map(({ result }) => result) };
  if (!context.json || detach) show(context, envelope, (results) => resultTable(context, results));
  if (!context.json) tellResults(context, envelope.data);
  if (detach) return EXIT.done;
  const isMeant = ({ id }: ServiceInfo): boolean => envelope.data.some((one) => one.id === id);
  const look = async () => (await context.call('GET /services', {})).data.filter(isMeant);
  const isOver = (all: ServiceInfo[]): boolean => all.every(({ stopped }) => stopped !== 'stopping');
  const last = await detachable(context, () =>
    pollAgentUntil(look, isOver, { timeoutMs: timeout ?? WAIT_MS, everyMs: 250 }),
  );
  const late = last.filter(({ stopped }) => stopped !== 'stopped').map(({ name }) => name);
  const mayRunOn = [...new Set(last.flatMap((one) => one.mayRunOn ?? []))];
  if (context.json) sayJson(context, { ...envelope, converged: late.length === 0, mayRunOn });
  else if (late.length === 0) context.say(tasksStoppedMessage(mayRunOn));
  if (late.length === 0) return EXIT.done;
  const why = isOver(last) ? 'another command started them again' : 'shoal keeps trying';
  context.tell(`shoal: tasks of ${late.join(', ')} have not stopped: ${why}`);
  return EXIT.failed;
}
