/** Counts the replicas of a service by host, and by the values of attributes such as the zone (rule C64). */

import { attributeOf } from '../../model/services/constraints/parse.ts';
import type { Candidate, TaskRequest } from '../filters/filter.ts';

export const replicasOn = ({ replicas }: Candidate, service: string): number =>
  replicas.get(service)?.size ?? 0;

/**
 * Counts the service's replicas on the host, except the slot being placed, whose present container is to be
 * replaced.
 */
export const otherReplicasOn = (host: Candidate, { service, slot }: TaskRequest): number =>
  replicasOn(host, service) - (host.replicas.get(service)?.has(slot) ? 1 : 0);

/** Names the zone of a host by all of these attributes, since two regions may have zones of one name. */
export const spreadZoneOf = (host: Candidate, attributes: readonly string[]): string =>
  attributes.map((attribute) => attributeOf(host, attribute)?.toLowerCase()).join('/');

/**
 * Returns one function for each `spread` preference, which counts the other replicas in the zone of a host.
 */
export function zoneCounters(
  item: TaskRequest,
  hosts: readonly Candidate[],
): ((host: Candidate) => number)[] {
  return item.spreadOver.map((_, at) => {
    const attributes = item.spreadOver.slice(0, at + 1);
    const counts = new Map<string, number>();
    for (const host of hosts) {
      const zone = spreadZoneOf(host, attributes);
      counts.set(zone, (counts.get(zone) ?? 0) + otherReplicasOn(host, item));
    }
    return (host) => counts.get(spreadZoneOf(host, attributes)) ?? 0;
  });
}
