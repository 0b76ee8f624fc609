/**
 * Decides at which site the tasks of a service belong: with the data of their stack, or else where the stack
 * says (rule C61).
 */

import { HOST_SITE_LABEL, STACK_SITE_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { confirmedSiteOf, hasSites } from '../../membership/verdict/sites.ts';
import { presentHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { colocatedServices, colocationLeader } from '../../model/services/groups.ts';
import { isGlobal, isOneOff, type Service } from '../../model/services/read.ts';
import { homesOnOtherHosts, lastFailoverStamp, volumeHome } from '../../model/volumes/home.ts';
import { hasVolumes, slotVolumes } from '../../model/volumes/of-slot.ts';
import { quorumPeerServices } from '../candidates/anti-affinity.ts';
import { singleTaskRequest } from '../candidates/candidates.ts';
import { canRunGroup } from '../filters/feasible.ts';
import type { TaskRequest } from '../filters/filter.ts';
import { viewSlot } from '../slots/slots.ts';

export interface VolumeSite {
  volume: string;
  host: HostId;
  site: string;
}

export const hostsAtSite = (state: State, site: string): HostId[] =>
  presentHosts(state).filter((host) => confirmedSiteOf(state, host) === site);

/**
 * Lists all sites, those with an operator host first. In each part, the empty name of hosts without a site
 * comes first.
 */
export function siteNames(state: State): string[] {
  const hosts = presentHosts(state);
  const operators = hosts.filter((host) => isOperator(state, host));
  const namesOf = (some: HostId[]): string[] => some.map((host) => confirmedSiteOf(state, host)).sort();
  return [...new Set([...namesOf(operators), ...namesOf(hosts)])];
}

/** Returns the site of `x-shoal.site`, as long as it has a host. */
export function configuredSite(state: State, { spec }: Service): string | null {
  const site = spec.Labels?.[STACK_SITE_LABEL];
  return site && hostsAtSite(state, site).length > 0 ? site : null;
}

const MIN_CLUSTER = 3;

/**
 * True for the members of a database cluster that would have to share hosts, although their stack names no
 * site (rule C46).
 */
function isLargeCluster(state: State, service: Service): boolean {
  if (!hasVolumes(service) || configuredSite(state, service) !== null) return false;
  const alike = quorumPeerServices(state, service);
  const members = [service, ...alike].flatMap((one) =>
    one.slots.filter((slot) => hasVolumes(one) && colocationLeader(state, slot) === slot),
  );
  return (
    members.length >= MIN_CLUSTER && members.length > hostsAtSite(state, siteNames(state)[0] ?? '').length
  );
}

/** True for a service that is meant to run at all sites. */
const isEverywhere = (state: State, service: Service): boolean =>
  isGlobal(service.spec) ||
  singleTaskRequest(service, '').spreadOver.includes(`node.labels.${HOST_SITE_LABEL}`) ||
  isLargeCluster(state, service);

/** True if a host of the site, alive or not, can run the service and those that share its host. */
function suitsSite(state: State, service: Service, site: string): boolean {
  const group = [service, ...colocatedServices(state, service.slots[0] ?? '')];
  return hostsAtSite(state, site).some((host) => canRunGroup(state, host, group));
}

function stackOf(state: State, service: Service): Service[] {
  const { stack } = service;
  const all = stack === null ? [service] : [...state.services.values()].filter((one) => one.stack === stack);
  return all.filter((one) => !isEverywhere(state, one) && !isOneOff(one));
}

/**
 * Lists the stack's volumes that decide the site of a service. Leaves out those of services that cannot run
 * at the configured site.
 */
export function stackVolumeSites(state: State, service: Service): VolumeSite[] {
  const named = configuredSite(state, service);
  const present = presentHosts(state);
  return stackOf(state, service).flatMap((member) => {
    const homes = member.slots.flatMap((slot) => [
      ...slotVolumes(state, member, slot).map(({ name }) => ({
        volume: name,
        host: volumeHome(state, name),
      })),
    ]);
    if (homes.length > 0 && named !== null && !suitsSite(state, member, named)) return [];
    return homes.flatMap(({ volume, host }) =>
      host !== null && present.includes(host) ? { volume, host, site: confirmedSiteOf(state, host) } : [],
    );
  });
}

/** Returns the site at which the service's tasks belong, or null if any site will do. */
export function preferredSite(state: State, service: Service): string | null {
  if (!hasSites(state) || isEverywhere(state, service)) return null;
  const volumes = stackVolumeSites(state, service);
  const named = configuredSite(state, service);
  const [latest] = volumes.toSorted(
    (a, b) =>
      lastFailoverStamp(state, b.volume) - lastFailoverStamp(state, a.volume) ||
      (a.volume < b.volume ? -1 : 1),
  );
  if (!latest) return named ?? siteForNewData(state, stackOf(state, service));
  // The last failover decides. It leaves behind only volumes without a standby, and those matter less.
  const hasFailedOver = lastFailoverStamp(state, latest.volume) > 0;
  return hasFailedOver || volumes.every(({ site }) => site === latest.site) ? latest.site : named;
}

/** Returns the first site that suits the whole stack, or at least its services with volumes (rule C62). */
function siteForNewData(state: State, members: readonly Service[]): string | null {
  const withData = members.filter((one) => hasVolumes(one) && one.slots.length > 0);
  if (withData.length === 0) return null;
  const siteFor = (services: readonly Service[]): string | undefined =>
    siteNames(state).find((site) => services.every((one) => suitsSite(state, one, site)));
  return siteFor(members) ?? siteFor(withData) ?? null;
}

/** True if the task would create volumes, and waits for the site that its stack names (rule C62). */
export function isBoundToSite(state: State, service: Service, slot: Slot, site: string): boolean {
  const users = colocatedServices(state, slot);
  if (
    colocationLeader(state, slot) !== slot ||
    !users.some(hasVolumes) ||
    site !== configuredSite(state, service)
  )
    return false;
  if (homesOnOtherHosts(state, service, slot, '').length > 0) return false;
  const { maxReplicas } = singleTaskRequest(service, slot);
  const isSurplus =
    maxReplicas > 0 && service.slots.indexOf(slot) >= maxReplicas * hostsAtSite(state, site).length;
  return !isSurplus && users.every((one) => suitsSite(state, one, site));
}

/** Returns the site for the auction of one slot. `name`: the preferred site of its service. */
export function auctionSiteFor(
  state: State,
  service: Service,
  slot: Slot,
  name: string,
): TaskRequest['site'] {
  if (isBoundToSite(state, service, slot, name)) return { name, isBinding: true };
  // Drop the preference once the slot is overdue. The site's hosts may be backing off after a failure, which
  // only they know.
  const openMs = state.now - (state.openSlots.get(slot)?.since ?? state.now);
  const isOverdue = openMs > state.config.tunables.slowHostMs;
  const isReturning = viewSlot(state, service, slot).leaving.some(({ body }) => body.placed === 'leaves');
  return isOverdue && !isReturning ? undefined : { name, isBinding: false };
}
