import type { Millis } from '../../protocol/base/time.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue } from './steady.ts';
import { answered, begun } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** One turn of the loop, which the slowest disk delays by two seconds. */
const TURN_MS = 2_500;

/** The DNS of a host names no endpoint of hosts that it judges failed. */
export const failedHostUnnamed: Check = {
  name: 'no name leads to a failed host',
  when: 'anytime',
  source: 'rule V4',
  look: (mesh, memory) => {
    const wrong = begun(mesh)
      .filter(({ host }) => isWell(host))
      .flatMap(({ host, state }) =>
        answered(host)
          .filter(({ task }) => ['failed', 'left'].includes(hostState(state, task.host)))
          .map(
            ({ service, task }) =>
              `${host.name} answers ${service.fullName} at ${task.hostName}, judged failed`,
          ),
      );
    return overdue(mesh, memory, recall(memory), wrong, TURN_MS);
  },
};
