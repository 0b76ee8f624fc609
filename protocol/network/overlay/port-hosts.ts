/** Decides which hosts open a published port to outside clients (rule E1). */

import { hostsAtSite, preferredSite } from '../../auction/placement/stack-site.ts';
import type { PortConfig, ServiceSpec } from '../../base/contract/spec.ts';
import { HOST_SITE_LABEL, STACK_SITE_LABEL } from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { HostId } from '../../base/identity.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { confirmedSiteOf } from '../../membership/verdict/sites.ts';
import { presentHosts } from '../../membership/verdict/view.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import { type HostAttributes, unmetConstraint } from '../../model/services/constraints/parse.ts';
import { serviceNamed, stackServices } from '../../model/services/find.ts';
import { ingressPortsOf, isGlobal } from '../../model/services/parts.ts';
import { isPortConfined, portKey } from '../../model/services/published.ts';

export const meetsOwnConstraints = (host: HostAttributes, { TaskTemplate }: ServiceSpec): boolean =>
  unmetConstraint(host, TaskTemplate.Placement?.Constraints ?? []) === null;

/** The stack's site does not hold for a service that runs at all sites, or whose constraints rule it out. */
function siteOf(state: State, spec: ServiceSpec): string | undefined {
  const site = spec.Labels?.[STACK_SITE_LABEL];
  const spreadsOverSites = spec.TaskTemplate.Placement?.Preferences?.some(
    (one) => one.Spread?.SpreadDescriptor === `node.labels.${HOST_SITE_LABEL}`,
  );
  if (!site || isGlobal(spec) || spreadsOverSites) return undefined;
  const hosts = hostsAtSite(state, site);
  const isRuledOut =
    hosts.length > 0 && !hosts.some((host) => meetsOwnConstraints(hostAttributes(state, host), spec));
  return isRuledOut ? undefined : site;
}

/**
 * True if the service belongs on a host outside the site that its stack names: a failover or a move has
 * taken the data to that host's site, or the named site has no hosts and a task runs there. A site that is
 * only down opens nothing elsewhere.
 */
function hasMovedTo(state: State, host: HostId, spec: ServiceSpec, site: string): boolean {
  const service = serviceNamed(state, spec.Name);
  if (hostsAtSite(state, site).length === 0)
    return claimsOfHost(state, host).some(({ row }) => slotService(row.id) === service?.id);
  // A service that is not stored yet goes where the others of its stack are.
  const member = service ?? stackServices(state, spec.Labels?.[STACK_LABEL] ?? '')[0];
  return member !== undefined && preferredSite(state, { ...member, spec }) === confirmedSiteOf(state, host);
}

export function hostOpensPort(state: State, host: HostId, spec: ServiceSpec, port: PortConfig): boolean {
  if (!isPortConfined(spec, port)) return true;
  if (!meetsOwnConstraints(hostAttributes(state, host), spec)) return false;
  const site = siteOf(state, spec);
  return site === undefined || confirmedSiteOf(state, host) === site || hasMovedTo(state, host, spec, site);
}

/** Lists the hosts that keep the port closed now, and open it once the stack's data is on `target`. */
export const hostsOpeningPortAfterMove = (
  state: State,
  spec: ServiceSpec,
  port: PortConfig,
  target: HostId,
) =>
  hostsAtSite(state, confirmedSiteOf(state, target)).filter(
    (host) =>
      meetsOwnConstraints(hostAttributes(state, host), spec) && !hostOpensPort(state, host, spec, port),
  );

export const hostsOpeningPort = (state: State, spec: ServiceSpec, port: PortConfig): HostId[] =>
  presentHosts(state).filter((host) => hostOpensPort(state, host, spec, port));

export const publishesPort = (spec: ServiceSpec, port: PortConfig): boolean =>
  ingressPortsOf(spec).some((one) => portKey(one) === portKey(port));
