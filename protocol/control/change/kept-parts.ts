/** Finds the addresses, networks and aliases that a service keeps until its deploy has worked (rule C91). */

import { isStateful } from '../../auction/slots/rollout-rows.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { accessRuleText } from '../../base/formats/access.ts';
import { DOMAINS_LABEL, ENCRYPTED_NETWORKS_LABEL, PROXY_OPTIONS_LABEL } from '../../base/formats/labels.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { networksOf } from '../../model/services/attachments.ts';
import {
  activeAliasesOf,
  activeNetworksOf,
  type DeferredRemovals,
  isAbsent,
  keptNetworks,
  type NetworkApart,
  NO_REMOVALS,
  passingNamesOf,
  reachedNetworksOf,
  specWithDeferredAddresses,
} from '../../model/services/deferred.ts';
import { portKey, publishedAddresses, routesLabel } from '../../model/services/published.ts';
import { hostPortsOf, type Service, shortName } from '../../model/services/read.ts';
import { proxyOptionsOf } from '../../model/services/routes.ts';
import { dnsNamesOf } from '../../model/volumes/successors.ts';
import {
  routesOfReleases,
  servedPorts,
  servedReleases,
  servingClaims,
} from '../../network/domains/served.ts';
import { encryptedNetworks } from '../../network/overlay/needs-encryption.ts';
import { labelGroup } from '../../rows/records/label.ts';
import { isServiceFailing } from '../../views/queries/failing.ts';
import type { Change, ChangeStep } from '../guards/change.ts';

/** Keeps those of the service's addresses that other services have `asked` for, if it has a serving task. */
export function deferAddressRemovals(
  state: State,
  service: Service,
  asked: readonly string[],
): DeferredRemovals {
  const releases = servedReleases(state, service);
  const Ports = servedPorts(releases).filter(
    (port) => port.PublishMode !== 'host' && asked.includes(portKey(port)),
  );
  const routes = routesOfReleases(releases).filter((route) => asked.includes(routeKey(route)));
  const moved = [...Ports.map(portKey), ...routes.map(routeKey)];
  if (moved.length === 0 || servingClaims(state, service).length === 0) return NO_REMOVALS;
  const options = routes.flatMap((route) =>
    proxyOptionsOf(route.spec, route).map((option) => `${option}=${routeKey(route)}`),
  );
  const settings = {
    Ports,
    [labelGroup(DOMAINS_LABEL)]: routesLabel(routes),
    [labelGroup(PROXY_OPTIONS_LABEL)]: options.join(),
  };
  const accessRule = routes.map(({ spec }) => accessRuleText(spec)).find((rule) => rule !== undefined);
  return { ...NO_REMOVALS, moved, settings, accessRule };
}

/**
 * A new service with addresses may replace an old one, so the addresses that the file drops stay until the
 * new service works.
 */
export function addressesForSuccessors(state: State, { services: steps, removed = [] }: Change) {
  const former = [...steps.flatMap(({ held }) => held ?? []), ...removed];
  const unproven = steps.filter(
    ({ held, spec }) =>
      publishedAddresses(spec).length > 0 && (isAbsent(held) || isServiceFailing(state, held!)),
  );
  const waitsFor = ({ deferred }: Service, { spec }: ChangeStep): boolean =>
    deferred?.awaits.includes(spec.Name) ?? false;
  // A repeated deploy keeps the same addresses. But a service that has been failing for weeks delays the
  // removal of no further addresses.
  const keeping = former.filter(
    (one) => one.deferred?.moved.length && unproven.some((step) => waitsFor(one, step)),
  );
  const fresh = unproven.some((step) => isAbsent(step.held))
    ? former.flatMap((one) => (isAbsent(one) ? [] : publishedAddresses(one.spec)))
    : [];
  const onHosts = steps.flatMap(({ spec }) => hostPortsOf(spec).map(portKey));
  return {
    successors: unproven.filter((step) => keeping.some((one) => waitsFor(one, step))),
    dropped: [...fresh, ...keeping.flatMap((one) => one.deferred?.moved ?? [])].filter(
      (one) => !onHosts.includes(one),
    ),
  };
}

/**
 * Returns a function that adds one step's dropped networks and aliases to its deferred removals. If `keeps`
 * is false, they are removed at once.
 */
export function deferNetworkRemovals(
  { services: steps, stack = null }: Change,
  updating: readonly ChangeStep[],
  keeps: boolean,
) {
  const networksIn = compareNames(steps, activeNetworksOf, (spec) => networksOf({ spec, stack }));
  const aliasesIn = compareNames(
    steps,
    (held) => [shortName(held), ...activeAliasesOf(held)],
    (spec) => dnsNamesOf(spec, stack),
  );
  return (step: ChangeStep, kept: DeferredRemovals): DeferredRemovals => {
    const networks = networksIn(step);
    const aliases = aliasesIn(step);
    const removals = { ...kept };
    if (keeps) {
      removals.networks = networks.dropped;
      removals.aliases = aliases.dropped;
    }
    const apart = keeps ? networksKeptApart(step, steps, stack, networks.dropped) : [];
    if (apart.length > 0) removals.apart = apart;
    if (updating.includes(step)) {
      removals.early = [...networks.missing, ...aliases.missing];
      removals.handedOver = [...networks.handedOver, ...aliases.handedOver];
    }
    const encrypted = encryptedNetworksOf(step.held!).filter((name) => keptNetworks(removals).includes(name));
    if (encrypted.length > 0)
      removals.settings = { ...kept.settings, [labelGroup(ENCRYPTED_NETWORKS_LABEL)]: encrypted.join() };
    return removals;
  };
}

/**
 * Adds the DNS names that other services take from `held`. They wait for the verdict, unless the new owner
 * works already. A service with data keeps none, since later writes would be missing from its successor.
 */
export function deferPassingNames(
  state: State,
  { services: steps, stack = null }: Change,
  updating: readonly ChangeStep[],
  held: Service,
  kept: DeferredRemovals,
): DeferredRemovals {
  const namesIn = (some: readonly ChangeStep[]): string[] =>
    some.flatMap(({ spec }) => dnsNamesOf(spec, stack));
  const earlier = passingNamesOf(held);
  const own = [...namesIn(steps.filter((step) => step.held === held)), ...kept.aliases];
  const taken = [shortName(held), ...activeAliasesOf(held)].filter((name) => namesIn(steps).includes(name));
  const names = without([...new Set([...taken, ...(earlier?.names ?? [])])], own);
  if (names.length === 0 || kept.pruned === 'stopped' || isStateful(state, held)) return kept;
  const isUnproven = namesIn(updating).some((name) => names.includes(name));
  const isHeld = isUnproven && (earlier?.isHeld ?? true);
  return { ...kept, passing: { names, since: earlier?.since, isHeld } };
}

/**
 * Finds the networks that a service drops while others get them, now or by the deploy that this one follows.
 * `plain`: the dropped networks that pass to nobody.
 */
function networksKeptApart(
  { held, spec }: ChangeStep,
  steps: readonly ChangeStep[],
  stack: string | null,
  plain: readonly string[],
): NetworkApart[] {
  const dropped = without(reachedNetworksOf(held!), [...networksOf({ spec, stack }), ...plain]);
  return dropped.flatMap((network) => {
    const gets = ({ held, spec }: ChangeStep): boolean =>
      networksOf({ spec, stack }).includes(network) &&
      !(held && without(activeNetworksOf(held), held.deferred?.handedOver ?? []).includes(network));
    const earlier = held!.deferred?.apart?.find((one) => one.network === network)?.from ?? [];
    const from = [...new Set([...earlier, ...steps.filter(gets).map(({ spec }) => spec.Name)])];
    return from.length > 0 ? { network, from } : [];
  });
}

const encryptedNetworksOf = (service: Service): string[] =>
  [service.spec, specWithDeferredAddresses(service)].flatMap(encryptedNetworks);

const without = (all: readonly string[], some: readonly string[]): string[] =>
  all.filter((one) => !some.includes(one));

/**
 * Compares the networks or aliases of all steps. A name is handed over if one service drops it and another
 * one adds it, and is then neither `dropped` nor `missing`.
 */
function compareNames(
  steps: readonly ChangeStep[],
  before: (held: Service) => string[],
  after: (spec: ServiceSpec) => string[],
) {
  const inRelease = (held: Service | undefined): string[] => (held ? after(held.spec) : []);
  const dropped = ({ held, spec }: ChangeStep): string[] => without(held ? before(held) : [], after(spec));
  const added = ({ held, spec }: ChangeStep): string[] => without(after(spec), held ? before(held) : []);
  const allAdded = steps.flatMap(added);
  // When a failed deploy is repeated, the new owner already has the name, so look at the earlier handovers
  // too.
  const earlier = steps.flatMap(({ held }) =>
    held?.back || held?.fallback || held?.next?.spec ? (held.deferred?.handedOver ?? []) : [],
  );
  const passing = [...steps.flatMap(dropped).filter((name) => allAdded.includes(name)), ...earlier];
  return (step: ChangeStep) => ({
    dropped: without(dropped(step), passing),
    missing: without(after(step.spec), [...inRelease(step.held), ...passing]),
    handedOver: [
      ...new Set([...dropped(step), ...added(step), ...(step.held?.deferred?.handedOver ?? [])]),
    ].filter((name) => passing.includes(name)),
  });
}
