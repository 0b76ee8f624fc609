/** Chooses the ports and domains that a backup saves while a deploy keeps some (rules G13, C91). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { accessRuleText } from '../../base/formats/access.ts';
import { PROXY_OPTIONS_LABEL } from '../../base/formats/labels.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { deferredAddresses } from '../../model/services/deferred.ts';
import { withoutYieldedAddresses } from '../../model/services/owners.ts';
import { publishedAddresses, withoutAddresses, withPortsAndRoutes } from '../../model/services/published.ts';
import { ingressPortsOf, portsOf, type Service } from '../../model/services/read.ts';
import { withFormerAccessRule } from '../../model/services/releases/setup.ts';
import {
  defaultRoutePort,
  proxyOptionsOf,
  routedPorts,
  routesFromCompose,
  routesOf,
} from '../../model/services/routes.ts';
import { withSpecLabels } from '../../model/services/write.ts';
import { portBypassFault } from '../../network/domains/access/fit.ts';
import { portsUnderDomainRules } from '../../network/domains/access/names.ts';
import { servedReleases } from '../../network/domains/served.ts';

/**
 * Adds the addresses that the service keeps, unless another stack has taken them. While its deploy has not
 * worked, they replace the ones that this deploy has added.
 */
export function withKeptAddresses(state: State, service: Service, spec: ServiceSpec): ServiceSpec {
  const { deferred } = service;
  if (!deferred || deferredAddresses(deferred).length === 0) return spec;
  const kept = servedReleases(state, service).at(-1)!.spec;
  const own = publishedAddresses(withoutYieldedAddresses(state, service, kept));
  const gone = deferred.dropped.filter((address) => !own.includes(address));
  const goesBack = gone.length < deferredAddresses(deferred).length;
  const all = withPortsAndRoutes(spec, ingressPortsOf(kept), routesOf(kept));
  const saved = withoutAddresses(all, goesBack ? [...gone, ...deferred.added] : gone);
  const ordered = withPortFirst(withOptionsOf(saved, spec, kept), defaultRoutePort(spec));
  const merged = withFormerAccessRule(ordered, deferred.accessRule);
  // A restore refuses a private name beside a port that bypasses its rule.
  return bypassesRule(state, merged) && !bypassesRule(state, spec) ? spec : merged;
}

function bypassesRule(state: State, spec: ServiceSpec): boolean {
  const locked = accessRuleText(spec) === undefined ? portsUnderDomainRules(state, spec) : routedPorts(spec);
  return locked.length > 0 && portBypassFault(spec, locked) !== null;
}

/** A domain that names no port leads to the first published one. */
function withPortFirst(spec: ServiceSpec, target: number): ServiceSpec {
  if (defaultRoutePort(spec) === target) return spec;
  const Ports = portsOf(spec).toSorted(
    (a, b) => Number(b.TargetPort === target) - Number(a.TargetPort === target),
  );
  return { ...spec, EndpointSpec: { ...spec.EndpointSpec, Ports } };
}

/** Gives each route the proxy options of the release that it comes from. */
function withOptionsOf(saved: ServiceSpec, present: ServiceSpec, kept: ServiceSpec): ServiceSpec {
  const presentKeys = routesFromCompose(present).map(routeKey);
  const routes = routesFromCompose(saved);
  if (routes.map(routeKey).join() === presentKeys.join()) return saved;
  const options = routes.flatMap((route) => {
    const release = presentKeys.includes(routeKey(route)) ? present : kept;
    return proxyOptionsOf(release, route).map((option) => `${option}=${routeKey(route)}`);
  });
  return withSpecLabels(saved, { [PROXY_OPTIONS_LABEL]: options.join() || undefined });
}
