import { slotIndex } from '../../protocol/base/slot.ts';
import { hostName } from '../../protocol/membership/verdict/view.ts';
import { isGlobal } from '../../protocol/model/services/read.ts';
import { running } from '../engine/engine.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { fillableSlots, isUnreported, standIns } from './admitted.ts';
import type { Check } from './check.ts';
import { isBeyondHelp, isHalfBroken, isSucceeded, lacksLease } from './truth.ts';

/** Every agent's DNS names one endpoint for each wanted slot, and a running container is behind each. */
export const oneEndpoint: Check = {
  name: 'one running endpoint per slot in DNS',
  when: 'eventually',
  source: 'rule P4',
  look: (mesh) =>
    alive(mesh).flatMap((host) => faultsOf(mesh, host).map((fault) => `${host.name}: ${fault}`)),
};

function faultsOf(mesh: Mesh, host: Host): string[] {
  const state = stateOf(host);
  return [...state.services.values()].flatMap((service) => {
    const tasks = host.agent?.process.zone.services.get(service.id)?.tasks ?? [];
    const named = (slot: string): string =>
      isGlobal(service.spec) ? hostName(state, slotIndex(slot)) : slotIndex(slot);
    const slots = new Set([
      ...fillableSlots(state, service),
      ...standIns(state, service).map(({ row }) => row.id),
    ]);
    const wanted = [...slots]
      .filter((slot) => !isBeyondHelp(mesh, slot) && !isUnreported(mesh, state, service, slot))
      .filter((slot) => !lacksLease(mesh, state, slot))
      .map(named)
      .sort()
      .join();
    const helpless = mesh.hosts.filter((other) => isHalfBroken(mesh, other)).map((other) => other.name);
    const held = tasks
      .map((task) => task.slot)
      .filter((slot) => !isGlobal(service.spec) || !helpless.includes(slot))
      .sort()
      .join();
    const wrong = held === wanted ? [] : [`${service.name} has endpoints [${held}], wanted [${wanted}]`];
    const dead = tasks.filter((task) => {
      const machine = mesh.hosts.find((other) => other.id === task.host);
      if (machine && running(machine.engine).some((seen) => seen.address === task.containerAddress))
        return false;
      return task.host === host.id || !isSucceeded(mesh, service.id, task);
    });
    return [...wrong, ...dead.map((task) => `${service.name}.${task.slot} on ${task.hostName} is dead`)];
  });
}
