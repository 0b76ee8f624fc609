/** Waits until a drained host runs no containers any more. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Envelope, HostInfo, TaskInfo } from '../../protocol/contract/api.ts';
import { type Context, sayJson } from '../context.ts';
import { CommandError, EXIT } from '../failure.ts';
import { span } from '../output/output.ts';
import { taskLine } from '../output/task-line.ts';
import { orLast } from './converge.ts';
import { detachable } from './detachable.ts';

const POLL_MS = 250;

/** `answer`: the answer to the drain command. Returns the exit code, as `settle` does. */
export const untilEmpty = async (
  context: Context,
  answer: Envelope<HostInfo>,
  timeoutMs: number,
): Promise<number> => {
  const start = performance.now();
  // Ask by id, since two hosts may share a name.
  const { id, name: host } = answer.data;
  const look = async (): Promise<Left> => {
    const { data } = await context.call('GET /tasks', { query: { host: id } });
    const tasks = data.filter(({ state }) => state !== 'finished');
    return { tasks, containers: tasks.length > 0 ? 0 : await containersOf(context, id) };
  };
  const left = await detachable(context, async (progress) => {
    let seen = await look();
    while (!isEmpty(seen) && performance.now() - start < timeoutMs) {
      progress.show([`${host}: ${leftText(seen)}`, ...seen.tasks.map(taskLine)]);
      await sleep(POLL_MS);
      seen = await orLast(look(), seen);
    }
    return seen;
  });
  const isDone = isEmpty(left);
  if (context.json) sayJson(context, { ...answer, converged: isDone, tasks: left.tasks });
  else if (isDone) context.say(context.style.good(`${host} runs nothing more`));
  else {
    const [first] = left.tasks;
    const more = first ? `: \`shoal why ${first.name}\` shows the reason` : '';
    context.tell(`shoal: after ${span(performance.now() - start)} ${host}: ${leftText(left)}${more}`);
  }
  return isDone ? EXIT.done : EXIT.failed;
};

/**
 * Number of containers on the host. A host that is down or was removed counts as empty, since its containers cannot be
 * listed.
 */
const containersOf = async (context: Context, id: string): Promise<number> => {
  try {
    const { data } = await context.call('GET /hosts/:host', { params: { host: id } });
    return data.state === 'alive' ? (data.load?.containers ?? 0) : 0;
  } catch (error) {
    if (error instanceof CommandError && error.code === 'NOT_FOUND') return 0;
    throw error;
  }
};

interface Left {
  tasks: TaskInfo[];
  /** running containers, by the host's last report: some stop only after their tasks have moved */
  containers: number;
}

const isEmpty = ({ tasks, containers }: Left): boolean => tasks.length === 0 && containers === 0;

const leftText = ({ tasks, containers }: Left): string =>
  tasks.length > 0
    ? `${tasks.length} to move, ${tasks.map(({ name }) => name).join(', ')}`
    : `${containers} container${containers === 1 ? ' still stops' : 's still stop'}`;
