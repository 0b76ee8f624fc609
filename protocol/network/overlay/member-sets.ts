/**
 * Decides who may reach whom: services on a common network. Each stack has its own network for services that
 * name no other, and services without a stack share one.
 */

import { hasTurnedUnhealthy } from '../../auction/claims/unhealthy.ts';
import { canonicalIpv4 } from '../../base/addresses/subnet.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { READS_METRICS_LABEL } from '../../base/formats/labels.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { type Millis, nanosToMs } from '../../base/time.ts';
import { isAddressInHostBlock } from '../../model/leases.ts';
import { hasOnlyInternalNetworks } from '../../model/services/attachments.ts';
import {
  activeNetworksOf,
  type NetworkApart,
  specWithDeferredAddresses,
} from '../../model/services/deferred.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { specOfTask } from '../../model/services/releases/of-task.ts';
import { hasWon } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { entriesOf, entriesOfService } from '../../rows/records/table.ts';
import { startingContainerIps } from './address.ts';
import { type FormerNetworks, formerNetworksOf, runningContainersOf } from './ending.ts';

/** The addresses of all containers on one network, in the whole mesh. */
export interface NetworkMembers {
  members: string[];
  /**
   * ports of members that published ports lead to, so that a host may have changed the addresses of their
   * packets
   */
  targets: number[];
}

/** A container of this host, with the positions of its networks in the list of member sets. */
export interface LocalNetworkMember {
  address: string;
  circles: number[];
  /** all its networks are internal, so it does not reach out of the mesh */
  isEnclosed?: true;
  /** addresses of its service may lead to it, so this host must see its replies */
  isAddressed?: true;
}

/** The containers of one service on the overlay network: what it adds to the member sets. */
export interface OverlayEndpoints {
  /** of the service; absent for a plain container */
  name?: string;
  networks: string[];
  apart?: NetworkApart[];
  formerNetworks?: FormerNetworks;
  addresses: string[];
  /** those of the addresses whose containers have turned unhealthy */
  unhealthy?: string[];
  /** ports of its containers that published ports lead to */
  targets: number[];
  /** time that its containers may take to end */
  graceMs: Millis;
  /** those of the addresses whose release has only internal networks */
  enclosed?: string[];
  isAddressed?: true;
  /** its containers may read the metrics of all agents */
  readsMetrics?: true;
}

/** A container that has just left DNS. It may still get requests, and may finish its work. */
export interface LeavingEndpoints extends OverlayEndpoints {
  service: string;
  /** a time for a container of another host; for one of this host its name, since its end is seen */
  until: Millis | { container: string };
}

const readsMetrics = ({ spec }: Pick<Service, 'spec'>): boolean =>
  spec.Labels?.[READS_METRICS_LABEL] === 'true';

/**
 * Lists the addresses of a service's tasks on the overlay network, including tasks that will start soon and
 * all containers that run here. A new container may need others before it is healthy, and its claim names it
 * only then.
 */
export function serviceOverlayEndpoints(state: State, service: Service): OverlayEndpoints {
  const slots = new Set(entriesOfService(state.table, service.id).map(({ row }) => row.id));
  const won = [...slots]
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .filter(({ body }) => hasWon(body));
  const claimed = won.map(({ row, body }) => ({
    host: row.origin,
    address: body.address,
    generation: row.group,
    isUnhealthy: hasTurnedUnhealthy(body),
  }));
  const here = runningContainersOf(state, service.id).map(({ address = null, claim }) => ({
    host: state.self,
    address,
    generation: splitClaimId(claim).generation,
  }));
  const starting = startingContainerIps(state, service.id).map(([address]) => ({
    host: state.self,
    address,
    generation: service.generation,
  }));
  // A claim knows the generation of a task that is about to start, so the claims come last.
  const generationAt = new Map(
    [...starting, ...here, ...claimed].flatMap(({ host, address, generation }) =>
      isAddressInHostBlock(state, host, address) ? [[canonicalIpv4(address), generation] as const] : [],
    ),
  );
  const addresses = [...generationAt.keys()].sort();
  const enclosed = addresses.filter((address) => isTaskEnclosed(service, generationAt.get(address)!));
  const unhealthy = claimed.flatMap(({ host, address, isUnhealthy }) =>
    isUnhealthy && isAddressInHostBlock(state, host, address) ? [canonicalIpv4(address)] : [],
  );
  const generations = new Set(won.map(({ row }) => row.group));
  const specs = [...generations].sort().map((generation) => specOfTask(state.table, service, generation));
  const ports = [service.spec, ...specs, specWithDeferredAddresses(service)].flatMap(portsOf);
  const formerNetworks = formerNetworksOf(state, service, generationAt);
  return {
    name: service.ownName,
    networks: activeNetworksOf(service),
    ...(service.deferred?.apart && { apart: service.deferred.apart }),
    ...(formerNetworks && { formerNetworks }),
    addresses,
    ...(unhealthy.length > 0 && { unhealthy: unhealthy.sort() }),
    targets: [...new Set(ports.map(({ TargetPort }) => TargetPort))],
    graceMs: Math.max(...[service.spec, ...specs].map((spec) => graceMsOf(state, spec))),
    ...(enclosed.length > 0 && { enclosed }),
    ...(service.block !== null && { isAddressed: true }),
    ...(readsMetrics(service) && { readsMetrics: true }),
  };
}

function graceMsOf({ config }: State, spec: ServiceSpec): Millis {
  const { StopGracePeriod } = spec.TaskTemplate.ContainerSpec;
  return StopGracePeriod === undefined ? config.tunables.stopGraceMs : nanosToMs(StopGracePeriod);
}

/** Returns the part of a service's endpoints that one container has, with all its networks. */
export const endpointsAt = (
  { formerNetworks, ...all }: OverlayEndpoints,
  address: string,
): OverlayEndpoints => ({
  ...all,
  networks: [...all.networks, ...(formerNetworks?.[address] ?? [])],
  addresses: [address],
  enclosed: all.enclosed?.filter((one) => one === address) ?? [],
});

/** True if the task may not reach out of the mesh. The task's own release decides. */
function isTaskEnclosed({ spec, earlier }: Service, generation: Generation): boolean {
  const release = earlier?.find(({ generations }) => generations.includes(generation));
  return hasOnlyInternalNetworks(release?.spec ?? spec);
}

/** Lists the networks on which the containers reach anybody. */
export const allNetworksOf = ({ networks, apart = [] }: OverlayEndpoints): string[] => [
  ...networks,
  ...apart.map(({ network }) => network),
];

/** Adds an entry for each container that has more networks than its service. */
export const withFormerNetworks = (all: OverlayEndpoints): OverlayEndpoints[] => [
  all,
  ...Object.keys(all.formerNetworks ?? {}).map((address) => endpointsAt(all, address)),
];

/**
 * Adds a second network for each one that a service keeps apart from others. It has that service, and all
 * members of the first but those others (rule C91).
 */
function withNetworksApart(all: readonly OverlayEndpoints[]): readonly OverlayEndpoints[] {
  const nameOf = ({ network, from }: NetworkApart): string => `${network} without ${from.join()}`;
  const kept = all.flatMap(({ apart = [] }) => apart);
  if (kept.length === 0) return all;
  return all.map((one) => {
    const { name = '', networks, apart = [] } = one;
    const shared = kept.filter(({ network, from }) => networks.includes(network) && !from.includes(name));
    return { ...one, networks: [...networks, ...[...apart, ...shared].map(nameOf)] };
  });
}

/** Collects the networks that this host's containers are on. Its kernel does not need the others. */
export function buildMemberSets(placed: readonly OverlayEndpoints[], isOwn: (address: string) => boolean) {
  const networks = new Map<string, { members: Set<string>; targets: Set<number> }>();
  for (const one of withNetworksApart(placed.flatMap(withFormerNetworks))) {
    for (const name of one.networks) {
      const network = networks.get(name) ?? { members: new Set(), targets: new Set() };
      networks.set(name, network);
      for (const address of one.addresses) network.members.add(address);
      for (const port of one.targets) network.targets.add(port);
    }
  }
  const circles: NetworkMembers[] = [];
  const own = new Map<string, number[]>();
  for (const { members, targets } of networks.values()) {
    const here = [...members].filter(isOwn);
    if (here.length === 0) continue;
    for (const address of here) own.set(address, [...(own.get(address) ?? []), circles.length]);
    circles.push({ members: [...members], targets: [...targets] });
  }
  const enclosed = new Set(placed.flatMap((one) => one.enclosed ?? []));
  const addressed = new Set(placed.flatMap((one) => (one.isAddressed ? one.addresses : [])));
  const residents = [...own].map(
    ([address, circles]): LocalNetworkMember => ({
      address,
      circles,
      ...(enclosed.has(address) && { isEnclosed: true }),
      ...(addressed.has(address) && { isAddressed: true }),
    }),
  );
  return { circles, residents };
}
