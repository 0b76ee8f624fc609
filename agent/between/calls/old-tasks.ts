/** The call `oldTasks`: which containers of a host are stopping or were killed. */
import type { TaskWithStop } from '../../../protocol/base/contract/old-tasks.ts';
import { MAX_DATE_MS } from '../../../protocol/base/time.ts';
import { flag, integer, list, object, text } from '../../../protocol/base/wire/shape.ts';
import { hostState, knownHosts } from '../../../protocol/membership/verdict/view.ts';
import {
  ownStoppingContainers,
  type StoppingContainer,
  stoppingTask,
} from '../../../protocol/views/queries/old-tasks.ts';
import { withTimeout } from '../../base/waiting.ts';
import { type AskContext, answeredOnly } from './ask-hosts.ts';
import { emptyRequestShape, queryCall } from './question.ts';

/** Most containers in one answer, as a message has a size limit. */
const MAX_CONTAINERS = 1_000;
/** The timeout is short, because the list of tasks is needed most while hosts are failing. */
const ASK_MS = 500;

const container = object({
  claim: text(300),
  id: text(100),
  since: integer(0, MAX_DATE_MS),
  graceMs: integer(),
  forMs: integer(),
  isKilled: flag,
});

export const stoppingTasksCall = queryCall<Pick<AskContext, 'loop'>, object, StoppingContainer[]>({
  call: 'oldTasks',
  wanted: emptyRequestShape,
  key: 'containers',
  answer: list(container, MAX_CONTAINERS),
  here: async ({ loop }) => loop.read(ownStoppingContainers).slice(-MAX_CONTAINERS),
});

/** Leaves out the hosts that answer late. */
export async function askStoppingTasks(member: AskContext): Promise<TaskWithStop[]> {
  const hosts = member.loop.read((state) =>
    knownHosts(state).filter((host) => host === state.self || hostState(state, host) === 'alive'),
  );
  // Add a fixed timeout, since the call's own timeout grows for slow hosts.
  const asked = hosts.map((host) =>
    withTimeout(stoppingTasksCall.ask(member, [host], ASK_MS, {}), ASK_MS).catch(() => []),
  );
  const answers = answeredOnly((await Promise.all(asked)).flat());
  return member.loop.read((state) =>
    answers.flatMap(({ host, answer }) => answer.flatMap((one) => stoppingTask(state, host, one) ?? [])),
  );
}
