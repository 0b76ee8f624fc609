import type { HostId } from '../../protocol/base/identity.ts';
import { slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { hostBody } from '../../protocol/membership/verdict/view.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue } from './steady.ts';
import { answered, begun } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** One turn of the loop, which a slow disk may delay. */
const TURN_MS = 1_500;

/** DNS names only endpoints whose claims are of the present boot and engine start of their host. */
export const oldBootUnnamed: Check = {
  name: 'no name leads to a container of an earlier boot',
  when: 'anytime',
  source: 'rule C4',
  look: (mesh, memory) => {
    const wrong = begun(mesh)
      // A core that has just started keeps the old answers until it has heard other hosts (rule N7).
      .filter(({ host, state }) => isWell(host) && state.zone.serial > 0)
      .flatMap(({ host, state }) => {
        const answers = answered(host);
        const hosts = new Set(answers.map(({ task }) => task.host));
        const present = new Map([...hosts].map((id) => [id, servicesOfThisBoot(state, id)]));
        return answers
          .filter(({ service, task }) => !present.get(task.host)?.has(service.id))
          .map(
            ({ service, task }) =>
              `${host.name} answers ${service.fullName} of an older boot of ${task.hostName}`,
          );
      });
    return overdue(mesh, memory, recall(memory), wrong, TURN_MS);
  },
};

/** Services for which the host has a claim of its present boot and engine start. */
function servicesOfThisBoot(state: State, host: HostId): ReadonlySet<string> {
  const now = hostBody(state, host);
  const claims = claimsOfHost(state, host).filter(
    ({ body }) => body.boot === now?.boot && body.engineStart === now.engineStart,
  );
  return new Set(claims.map(({ row }) => slotService(row.id)));
}
