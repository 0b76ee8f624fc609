/**
 * Tasks that are stopping or were killed. Only their hosts know of them, since a complete update voids their
 * claims (rule C21).
 */

import { taskName } from '../../auction/slots/task-name.ts';
import type { TaskStopInfo, TaskWithStop } from '../../base/contract/old-tasks.ts';
import { digestOf, withoutDigest } from '../../base/formats/image-name.ts';
import type { HostId } from '../../base/identity.ts';
import { slotIndex, slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { killedMessage, pendingKillWarning } from '../../base/words/old-tasks.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { versionNumbers } from '../../model/services/releases/numbers.ts';
import { specOfTask } from '../../model/services/releases/of-task.ts';
import { stopGraceOf } from '../../reconcile/containers/plan.ts';

export interface StoppingContainer extends TaskStopInfo {
  claim: string;
  id: string;
  /** Unix ms by its host's clock */
  since: number;
}

export function ownStoppingContainers(state: State): StoppingContainer[] {
  const { containers, ending, killed, hasInventory } = state.local;
  if (!hasInventory) return [];
  return [...containers.values()].flatMap((container) => {
    const { id, name, claim } = container;
    const stop = container.state === 'running' ? ending.get(name) : undefined;
    const isKilled = container.state === 'exited' && killed.has(name);
    if (!stop && !isKilled) return [];
    const forMs = stop ? Math.max(0, Math.round(state.now - stop.stopAt)) : 0;
    const since = Math.round((isKilled && container.endedAt) || state.wall - forMs);
    return { claim, id, since, forMs, isKilled, graceMs: Math.max(0, stopGraceOf(state, container)) };
  });
}

/** Returns null if its service was removed. */
export function stoppingTask(
  state: State,
  hostId: HostId,
  container: StoppingContainer,
): TaskWithStop | null {
  const { claim, id, since, graceMs, forMs, isKilled } = container;
  const service = state.services.get(slotService(claim));
  if (!service) return null;
  const { slot, generation } = splitClaimId(claim);
  const { Image } = specOfTask(state.table, service, generation).TaskTemplate.ContainerSpec;
  return {
    name: taskName(state, slot),
    service: service.name,
    serviceId: service.id,
    slot: slotIndex(slot),
    host: hostName(state, hostId),
    hostId,
    state: isKilled ? 'stopped' : 'stopping',
    image: withoutDigest(Image),
    digest: digestOf(Image),
    since: isoText(since),
    containerId: id,
    ports: [],
    address: null,
    exitCode: null,
    isFormer: generation !== service.generation,
    version: versionNumbers(state, service.id).get(generation) ?? null,
    message: isKilled ? `killed: ${killedMessage(graceMs)}` : pendingKillWarning(graceMs),
    stop: { graceMs, forMs, isKilled },
  };
}

/**
 * Puts each old task below the others of its name. If its container is listed already, that row is brought up
 * to date.
 */
export function withStoppingTasks(
  tasks: readonly TaskWithStop[],
  old: readonly TaskWithStop[],
): TaskWithStop[] {
  const all = [...tasks];
  for (const task of old) {
    const same = all.find((one) => one.hostId === task.hostId && one.containerId === task.containerId);
    if (same) {
      const message = [same.message ?? [], task.message ?? []].flat().join('; ');
      const state = task.state === 'stopping' ? task.state : same.state;
      all[all.indexOf(same)] = { ...same, ...task, state, message };
      continue;
    }
    const sibling = all.findLastIndex(({ name }) => name === task.name);
    const above = sibling >= 0 ? sibling : all.findLastIndex(({ service }) => service <= task.service);
    all.splice(above + 1, 0, task);
  }
  return all;
}
