import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { type Check, type Memory, remembering } from './check.ts';
import { FAR_MS, isHeardOnly, overdue, secondVerdictMs, sidesOf } from './steady.ts';
import { answered, begun, isDoubled, isSucceeded, runningOn } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
const recallNear = remembering(() => new Map<string, Millis>());
/** Time for one event of the engine. */
const NEAR_MS = 3_000;

/** No name leads to an ended container for longer than it takes to notice a death. */
export const deadEndpointLeaves: Check = {
  name: 'no name leads to a dead endpoint',
  when: 'anytime',
  source: 'rules P4, V3, V4',
  look: (mesh, memory) => {
    const dead = deadEndpoints(mesh, memory);
    const farMs = FAR_MS + secondVerdictMs(mesh, memory);
    const far = overdue(mesh, memory, recall(memory), dead.far, farMs);
    return [...far, ...overdue(mesh, memory, recallNear(memory), dead.near, NEAR_MS)];
  },
};

function deadEndpoints(mesh: Mesh, memory: Memory): { near: string[]; far: string[] } {
  const sides = sidesOf(mesh, memory);
  const up = new Map(
    mesh.hosts.map((host) => [host.id, new Set(runningOn(host).map((seen) => seen.address))]),
  );
  // If an engine sends no events, its agent learns of an ended container from the next list, up to a minute
  // later.
  const untold = new Set(
    mesh.hosts
      .filter(({ id, engine }) => engine.trouble.losesEvents || isDoubled(mesh, id))
      .map(({ id }) => id),
  );
  const found: { near: string[]; far: string[] } = { near: [], far: [] };
  for (const { host, state } of begun(mesh)) {
    if (!sides.has(host.id)) continue;
    const ahead = aheadIn(state);
    for (const { service, task } of answered(host)) {
      if (ahead.has(service.id)) continue;
      if (untold.has(task.host) || up.get(task.host)?.has(task.containerAddress)) continue;
      if (isHeardOnly(mesh, sides, host.id, task.host)) continue;
      if (task.host !== host.id && isSucceeded(mesh, service.id, task)) continue;
      // A container without TCP ports cannot be probed, so its claim is believed for longer (rule V3).
      if (task.host !== host.id && !task.ports.some((port) => port.protocol === 'tcp' && port.published > 0))
        continue;
      const line = `${host.name} answers ${service.fullName}.${task.slot} at ${task.hostName}, which is dead`;
      (task.host === host.id ? found.near : found.far).push(line);
    }
  }
  return found;
}

/**
 * Services whose newest version was deployed by a host whose clock is minutes ahead. Other hosts hold that
 * version aside until its time comes, so their names may lead to tasks that the deploying host has ended
 * (rule R13).
 */
function aheadIn({ table }: State): ReadonlySet<string> {
  const rows = [...table.aside.values()];
  return new Set(rows.filter(({ kind }) => kind === 'service').map(({ id }) => id));
}
