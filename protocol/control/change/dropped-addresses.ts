/** Keeps the addresses that a service drops until the rest of its deploy has worked too (rule C91). */

import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { type DeferredRemovals, deferredAddresses } from '../../model/services/deferred.ts';
import { containerPortsByAddress, portKey, publishedAddresses } from '../../model/services/published.ts';
import { hostPortsOf, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { routesConflict } from '../../network/domains/routes.ts';
import { servedReleases } from '../../network/domains/served.ts';
import type { Change, ChangeStep } from '../guards/change.ts';
import { waitsForFailingService } from './awaited-services.ts';
import { deferAddressRemovals } from './kept-parts.ts';

/** Returns the container port of each address that answers now, unless it would be in the file's way. */
function answeringAddresses(state: State, held: Service, { services: steps }: Change): Map<string, number> {
  const specs = servedReleases(state, held)
    .filter(({ isServing, isKept }) => isServing || isKept)
    .map(({ spec }) => spec);
  const asked = steps.flatMap(({ spec }) => routesOf(spec));
  const clashing = specs.flatMap(routesOf).filter((old) => asked.some((one) => routesConflict(old, one)));
  const onHosts = steps.flatMap(({ spec }) => hostPortsOf(spec));
  const needed = [...clashing.map(routeKey), ...onHosts.map(portKey)];
  const all = specs.flatMap((spec) => [...containerPortsByAddress(spec)]);
  return new Map(all.filter(([address]) => !needed.includes(address)));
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
) {
  function withDropped(step: ChangeStep, held: Service, kept: DeferredRemovals): DeferredRemovals {
    const { spec } = step;
    if (awaits.every((name) => name === spec.Name) && !held.deferred?.dropped.length) return kept;
    const wanted = containerPortsByAddress(spec);
    const answering = answeringAddresses(state, held, change);
    // New containers are never exposed at a port that their file has closed.
    const staysOpen = (port: number): boolean =>
      !updating.includes(step) || [...wanted.values()].includes(port);
    const dropped = [...answering]
      .filter(([address, port]) => !wanted.has(address) && !kept.moved.includes(address) && staysOpen(port))
      .map(([address]) => address);
    if (dropped.length === 0) return kept;
    const deferred = deferAddressRemovals(state, held, [...kept.moved, ...dropped]);
    if (deferred.moved.length === 0) return kept;
    return { ...deferred, moved: kept.moved, dropped };
  }
  return (step: ChangeStep, kept: DeferredRemovals): DeferredRemovals => {
    const { held, spec } = step;
    if (!held || !change.waits || awaits.length === 0) return kept;
    const all = withDropped(step, held, kept);
    return deferredAddresses(all).length > 0 ? { ...all, added: unprovenAddresses(state, held, spec) } : all;
  };
}

function unprovenAddresses(state: State, held: Service, spec: ChangeStep['spec']): string[] {
  const served = servedReleases(state, held).flatMap((release) => publishedAddresses(release.spec));
  const earlier = waitsForFailingService(state, held, []) ? (held.deferred?.added ?? []) : [];
  return [...new Set([...earlier, ...publishedAddresses(spec).filter((one) => !served.includes(one))])];
}

/** A kept address may have returned to its service. Another command that then closes it does so at once. */
export function withoutClosedAddresses({ held, spec }: ChangeStep): DeferredRemovals | undefined {
  if (!held?.deferred) return undefined;
  const { stamp: _, ...kept } = held.deferred;
  const closed = publishedAddresses(held.spec).filter((one) => !publishedAddresses(spec).includes(one));
  const dropped = kept.dropped.filter((one) => !closed.includes(one));
  return dropped.length < kept.dropped.length ? { ...kept, dropped } : undefined;
}
