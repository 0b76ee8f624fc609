import { ipBlockOf } from '../../protocol/base/addresses/range.ts';
import type { ObservedContainer } from '../../protocol/base/engine.ts';
import { slotService, splitClaimId } from '../../protocol/base/slot.ts';
import { applyDelta, createMeshZone } from '../../protocol/network/dns/zone.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { addressesOf } from './ask.ts';
import type { Check } from './check.ts';
import { answered, isHalfBroken, isNear, serving } from './truth.ts';

/**
 * Each host's DNS, asked through a real zone, gives the addresses of exactly those hosts where the service
 * runs. On the overlay network it gives the addresses of the containers there, one for each slot. It leaves
 * out other sites while a task serves at the host's own.
 */
export const dnsAnswers: Check = {
  name: 'DNS answers match what runs',
  when: 'finally',
  source: 'rules P4, N26',
  look: (mesh) => alive(mesh).flatMap((host) => askAll(mesh, host)),
};

const STRANGER = '192.0.2.1';

const isOf = ({ address, net }: Host, data: string): boolean =>
  address === data || net.block === ipBlockOf(data);

/**
 * Addresses that DNS should give for a machine which runs the service. `isFlat`: the asking host is on the
 * overlay network.
 */
function addressesOn(machine: Host, containers: ObservedContainer[], isFlat: boolean): string[] {
  if (containers.length === 0) return [];
  if (machine.net.block === null || !isFlat) return [machine.address];
  return containers.flatMap(({ address }) => address ?? []);
}

/**
 * True if the host's DNS names a serving container of another version in this slot. Old containers run beside
 * their successors for as long as an update is not trusted (rule C28), and names lead to only one of them.
 */
function isInReserve(mesh: Mesh, host: Host, { claim }: ObservedContainer): boolean {
  const { slot } = splitClaimId(claim);
  return mesh.hosts.some((machine) =>
    serving(machine)
      .filter((other) => other.claim !== claim && splitClaimId(other.claim).slot === slot)
      .some(({ address }) =>
        answered(host).some(({ task }) => task.host === machine.id && task.containerAddress === address),
      ),
  );
}

const slotsOn = (machine: Host, service: string): string[] =>
  serving(machine)
    .map(({ claim }) => splitClaimId(claim).slot)
    .filter((slot) => slotService(slot) === service);

function askAll(mesh: Mesh, host: Host): string[] {
  const { config, services } = stateOf(host);
  const zone = createMeshZone(config.domain, host.id);
  const told = host.agent?.process.zone;
  applyDelta(zone, {
    serial: 1,
    services: [...(told?.services ?? [])],
    hosts: told?.hosts ?? [],
    flat: told?.flat ?? [],
  });
  const isFlat = zone.flat.size > 0;
  return [...services.values()].flatMap((service) => {
    // When an agent has left its key to another machine, its containers belong to no host any more.
    const members = mesh.hosts.filter((machine) => !mesh.retired.has(machine));
    const machines = members.filter((machine) => slotsOn(machine, service.id).length > 0);
    const broken = mesh.hosts.filter((machine) => isHalfBroken(mesh, machine));
    // A broken host and its replacement may both run a task, since no host yields to a host that may be gone.
    // DNS may name either.
    const held = new Set(broken.flatMap((machine) => slotsOn(machine, service.id)));
    const spare = machines.filter((machine) => slotsOn(machine, service.id).every((slot) => held.has(slot)));
    const open = [...broken, ...spare];
    const near = machines.filter((machine) => isNear(mesh, machine) && !open.includes(machine));
    const inUse = (machine: Host): ObservedContainer[] =>
      serving(machine).filter(
        (one) => slotService(one.claim) === service.id && !isInReserve(mesh, host, one),
      );
    const addressesAt = (some: Host[]): string[] =>
      some.flatMap((machine) => addressesOn(machine, inUse(machine), isFlat)).sort();
    const isLocal = ({ id }: Host): boolean =>
      mesh.net.paths.home.has(id) === mesh.net.paths.home.has(host.id);
    const local = addressesAt(near.filter(isLocal));
    const wanted = local.length > 0 ? local : addressesAt(near);
    const name = `${service.name}.${config.domain}`;
    const answers = addressesOf(zone, name, isFlat ? host.address : STRANGER);
    if (answers === null) return [`${host.name} does not know ${service.name}`];
    const got = answers.filter((address) => !open.some((machine) => isOf(machine, address))).sort();
    const isLeftToOpen = local.length === 0 && got.length === 0 && answers.length > 0;
    return got.join() === wanted.join() || (isLeftToOpen && open.some(isLocal) && !near.some(isLocal))
      ? []
      : [`${host.name} answers [${got}] for ${service.name}, which runs at [${wanted}]`];
  });
}
