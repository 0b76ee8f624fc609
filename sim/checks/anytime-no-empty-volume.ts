import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { volumesWrittenByPlan } from '../../protocol/model/volumes/written.ts';
import { isClaimActive } from '../../protocol/rows/records/claim.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import { type Check, type Memory, remembering } from './check.ts';
import { isReachedFrom, sidesOf, steadyMs } from './steady.ts';

/** Names of the containers that each volume was mounted in, as `HOST CONTAINER`. */
const recall = remembering(() => new Map<string, Set<string>>());

/** Time for the row about a new volume to reach all hosts on its side. */
const SPREAD_MS = 10_000;

/**
 * No host creates a volume while another one has it with data. Each side of a cut may create its own, as long
 * as it cannot know of the other one (rule D4). No task starts on the copy that a move has left behind.
 */
export const noEmptyVolume: Check = {
  name: 'no task starts on an empty volume where a filled one exists',
  when: 'anytime',
  source: 'rules D2, D4, D14, D23',
  look: (mesh, memory) => {
    // `steadyMs` counts from its first use, so use it at every look.
    steadyMs(mesh, memory);
    return mesh.hosts.flatMap(onSpareCopies);
  },
  asked: (mesh, memory, { host, state, op }) => {
    if (op.op !== 'start') return [];
    for (const { name } of op.container.volumes ?? []) {
      const users = recall(memory).get(name) ?? new Set<string>();
      recall(memory).set(name, users.add(`${host.name} ${op.container.name}`));
    }
    const created = (op.container.volumes ?? []).filter(
      ({ name, mayCreate }) => mayCreate && !host.engine.volumes.has(name),
    );
    return created.flatMap(({ name }) => {
      const isTold = (other: Host): boolean =>
        entriesOf(state.table, 'copy', name).some(({ row, body }) => row.group === other.id && !body.gone);
      const filled = mesh.hosts.find(
        (other) =>
          other !== host &&
          other.engine.volumes.has(name) &&
          (isTold(other) || isKnown(mesh, memory, host, other, name)),
      );
      return filled
        ? [`${host.name} creates ${name} for ${op.container.name}, but ${filled.name} has its data`]
        : [];
    });
  },
};

/**
 * No rule keeps a person from starting an old container. The agent must stop that one, and must not adopt it.
 */
function onSpareCopies(host: Host): string[] {
  const { name, engine } = host;
  if (engine.spare.size === 0) return [];
  return [...engine.containers.values()]
    .filter(({ seen }) => seen.state === 'running')
    .filter(({ seen, isStartedByHand }) => !isStartedByHand || isClaimed(host, seen.name))
    .flatMap(({ plan }) =>
      volumesWrittenByPlan(plan)
        .filter((volume) => engine.spare.has(volume))
        .map((volume) => `${name} runs ${plan.name} on ${volume}, which has moved away`),
    );
}

const isClaimed = (host: Host, container: string): boolean =>
  host.agent !== null &&
  claimsOfHost(stateOf(host), host.id).some(
    ({ body }) => isClaimActive(body) && body.container === container,
  );

/**
 * True if the two hosts have reached each other for long enough, and the volume is no newer than that. A
 * volume whose container never started is empty.
 */
function isKnown(mesh: Mesh, memory: Memory, host: Host, other: Host, volume: string): boolean {
  const since = other.engine.volumes.get(volume) ?? mesh.world.now;
  const sides = sidesOf(mesh, memory);
  const users = recall(memory).get(volume);
  return (
    other.engine.started.some(({ name }) => users?.has(`${other.name} ${name}`)) &&
    Math.min(steadyMs(mesh, memory), mesh.world.now - since) > SPREAD_MS &&
    sides.has(host.id) &&
    sides.get(host.id) === sides.get(other.id) &&
    isReachedFrom(mesh, sides, host.id, other.id)
  );
}
