/** Keeps the addresses that a service drops until the rest of its deploy has worked too (rule C91). */

import { formatAccessRule } from '../../base/formats/access.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import {
  type DeferredRemovals,
  deferredAddresses,
  specWithDeferredAddresses,
} from '../../model/services/deferred.ts';
import { containerPortsByAddress, portKey, publishedAddresses } from '../../model/services/published.ts';
import { hostPortsOf, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { hasDomainRule, nonRedirectRoutes, ruleOfAllNames } from '../../network/domains/access/names.ts';
import { routesConflict } from '../../network/domains/routes.ts';
import { servedReleases } from '../../network/domains/served.ts';
import { isServiceFailing, waitsForFailingService } from '../../views/queries/failing.ts';
import type { Change, ChangeStep } from '../guards/change.ts';
import { deferAddressRemovals } from './kept-parts.ts';

/** Returns the container port of each address that the step drops, unless it would be in the file's way. */
function droppedAddresses(state: State, held: Service, step: ChangeStep, change: Change): [string, number][] {
  const specs = servedReleases(state, held)
    .filter(({ isServing, isKept }) => isServing || isKept)
    .map(({ spec }) => spec);
  const wanted = publishedAddresses(step.spec);
  const answering = new Map(specs.flatMap((spec) => [...containerPortsByAddress(spec)]));
  const dropped = [...answering].filter(([address]) => !wanted.includes(address));
  if (dropped.length === 0) return [];
  const asked = change.services.flatMap(({ spec }) => routesOf(spec));
  const clashing = specs.flatMap(routesOf).filter((old) => asked.some((one) => routesConflict(old, one)));
  const onHosts = change.services.flatMap(({ spec }) => hostPortsOf(spec));
  const needed = [...clashing.map(routeKey), ...onHosts.map(portKey)];
  return dropped.filter(([address]) => !needed.includes(address));
}

/** If all new names have rules, the open old ones get such a rule too, since they lead to the same tasks. */
function ruleForOldNames(state: State, held: Service, { spec }: ChangeStep, dropped: string[]) {
  const rule = ruleOfAllNames(state, spec);
  if (!rule) return undefined;
  const hasOpenName = servedReleases(state, held)
    .flatMap((release) => nonRedirectRoutes(release.spec))
    .some((route) => dropped.includes(routeKey(route)) && !hasDomainRule(state, route.name));
  return hasOpenName ? formatAccessRule(rule) : undefined;
}

/**
 * Returns a function that adds one step's dropped addresses to its deferred removals. While only the
 * service's own update is open, its old tasks keep their addresses without that (rule E28).
 */
export function deferDroppedAddresses(
  state: State,
  change: Change,
  updating: readonly ChangeStep[],
  awaits: readonly string[],
  stillAwaited: readonly string[],
) {
  function withDropped(step: ChangeStep, held: Service, kept: DeferredRemovals): DeferredRemovals {
    const { spec } = step;
    if (awaits.every((name) => name === spec.Name) && !held.deferred?.dropped.length) return kept;
    const wanted = containerPortsByAddress(spec);
    // New containers are never exposed at a port that their file has closed.
    const staysOpen = (port: number): boolean =>
      !updating.includes(step) || [...wanted.values()].includes(port);
    const dropped = droppedAddresses(state, held, step, change)
      .filter(([address, port]) => !kept.moved.includes(address) && staysOpen(port))
      .map(([address]) => address)
      // A service that only goes on failing delays the removal of no further address.
      .filter((address) => awaits.length > 0 || held.deferred?.dropped.includes(address));
    if (dropped.length === 0) return kept;
    const deferred = deferAddressRemovals(state, held, [...kept.moved, ...dropped]);
    if (deferred.moved.length === 0) return kept;
    const accessRule = deferred.accessRule ?? ruleForOldNames(state, held, step, dropped);
    return { ...deferred, moved: kept.moved, dropped, accessRule };
  }
  return (step: ChangeStep, kept: DeferredRemovals): DeferredRemovals => {
    const { held, spec } = step;
    if (!held || awaits.length + stillAwaited.length === 0) return kept;
    const all = withDropped(step, held, kept);
    return deferredAddresses(all).length > 0 ? { ...all, added: unprovenAddresses(state, held, spec) } : all;
  };
}

function unprovenAddresses(state: State, held: Service, spec: ChangeStep['spec']): string[] {
  const served = servedReleases(state, held).flatMap((release) => publishedAddresses(release.spec));
  const earlier = waitsForFailingService(state, held, []) ? (held.deferred?.added ?? []) : [];
  return [...new Set([...earlier, ...publishedAddresses(spec).filter((one) => !served.includes(one))])];
}

/**
 * Returns the removals of an earlier deploy without the addresses that this step closes, or undefined if it
 * closes none. It may close an address that has returned to its service, or the container port behind it.
 */
export function withoutClosedAddresses(
  { held, spec }: ChangeStep,
  isRenewed: boolean,
): DeferredRemovals | undefined {
  if (!held?.deferred) return undefined;
  const { stamp: _, ...kept } = held.deferred;
  const before = containerPortsByAddress(held.spec);
  const after = containerPortsByAddress(spec);
  const behind = containerPortsByAddress(specWithDeferredAddresses(held));
  function isClosed(address: string): boolean {
    if (before.has(address)) return !after.has(address);
    const isOpenIn = (ports: Map<string, number>) => [...ports.values()].includes(behind.get(address) ?? 0);
    return !isOpenIn(after) && (isRenewed || isOpenIn(before));
  }
  const dropped = kept.dropped.filter((address) => !isClosed(address));
  return dropped.length < kept.dropped.length ? { ...kept, dropped } : undefined;
}

/** Lists the failing services that dropped addresses wait for, so that a repeated deploy awaits them too. */
export function stillAwaitedNames(state: State, steps: readonly ChangeStep[]): string[] {
  const names = steps.flatMap(({ held }) => (held?.deferred?.dropped.length ? held.deferred.awaits : []));
  return steps
    .filter(({ held, spec }) => held && names.includes(spec.Name) && isServiceFailing(state, held))
    .map(({ spec }) => spec.Name);
}
