/** Decides which of two services answers at an address that both have (rules E1, E4, E28). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { publishedAddresses, withoutAddresses } from './published.ts';
import type { Service } from './read.ts';

/** A service with one of its addresses. */
export interface AddressOwner {
  service: Pick<Service, 'id' | 'stack'>;
  /**
   * no file asks for this address any more: the service has it from an earlier release, or until a deploy has
   * worked
   */
  isOld: boolean;
  /** a serving task is behind the address */
  isServed: boolean;
}

/**
 * Returns the specification with only the addresses that the service's latest file asks for. Of its other
 * addresses the service is only the old owner.
 */
export function specWithWantedAddresses({ spec, deferred, next }: Service): ServiceSpec {
  if (deferred?.pruned) return withoutAddresses(spec, publishedAddresses(spec));
  if (!deferred || !next?.spec) return spec;
  // The present release still names what the waiting one has given to another service.
  const wanted = publishedAddresses(next.spec);
  const givenAway = deferred.moved.filter((address) => !wanted.includes(address));
  return withoutAddresses(spec, givenAway);
}

/**
 * Sorts owners so that, of two whose addresses clash, the first one answers. If their ranks are equal, the
 * older service comes first.
 */
export function sortOwnersByPrecedence<T extends AddressOwner>(
  all: readonly T[],
  clash: (one: T, other: T) => boolean,
): T[] {
  const isTakenByStranger = (old: T): boolean =>
    all.some((other) => !other.isOld && isStranger(old, other) && clash(old, other));
  function rankOf(owner: T): number {
    if (!owner.isOld) return 1;
    return owner.isServed && !isTakenByStranger(owner) ? 0 : 2;
  }
  const ranked = all.map((owner) => ({ owner, rank: rankOf(owner), id: owner.service.id }));
  ranked.sort((a, b) => a.rank - b.rank || Number(a.id > b.id) - Number(a.id < b.id));
  return ranked.map(({ owner }) => owner);
}

const isStranger = ({ service: one }: AddressOwner, { service: other }: AddressOwner): boolean =>
  one.id !== other.id && (one.stack === null || one.stack !== other.stack);

/**
 * Removes the addresses that other services have asked for since. A command that writes a rolled-back release
 * must not take them back.
 */
export function withoutYieldedAddresses(state: State, held: Service, spec: ServiceSpec): ServiceSpec {
  const own = publishedAddresses(specWithWantedAddresses(held));
  const asked = [...state.services.values()].map(specWithWantedAddresses).flatMap(publishedAddresses);
  const yielded = asked.filter((address) => !own.includes(address));
  return withoutAddresses(spec, yielded);
}
