/** Spreads the tasks of a service evenly over the values of attributes, such as the zones in which hosts are. */

import { slotService } from '../../base/slot.ts';
import { attributeOf } from '../../model/services/constraints/parse.ts';
import type { Candidate, Item } from './constraints/filter.ts';

/** Counts the other tasks of the service on a host. An older container of the same slot is to be replaced. */
export const othersOn = ({ slots }: Candidate, { service, slot }: Item): number =>
  [...slots].filter((other) => other !== slot && slotService(other) === service).length;

/**
 * Each extra task in a zone lowers the score by this weight, for the first and the second attribute. The
 * weights must outweigh the load of hosts.
 */
const WEIGHTS = [400, 20];

/**
 * Returns for each host what its score is multiplied by: 1 if no other zone has fewer tasks of the service.
 * The remaining hosts may still bid, since the preferred hosts may fail to start the task.
 */
export function spreadFactors(
  candidates: readonly Candidate[],
  takers: readonly Candidate[],
  item: Item,
): ReadonlyMap<Candidate, number> {
  const factors = new Map(takers.map((host) => [host, 1]));
  /** the place of each host by the attributes so far: zones are compared within one region if the region comes first */
  let places = new Map(candidates.map((host) => [host, '']));
  for (const [at, attribute] of item.spreadOver.slice(0, WEIGHTS.length).entries()) {
    const outer = places;
    places = new Map(
      candidates.map((host) => [host, `${outer.get(host)}/${attributeOf(host, attribute)?.toLowerCase()}`]),
    );
    const tasks = new Map<string, number>();
    for (const [host, place] of places) tasks.set(place, (tasks.get(place) ?? 0) + othersOn(host, item));
    const tasksBeside = (host: Candidate): number => tasks.get(places.get(host) ?? '') ?? 0;
    const fewest = new Map<string | undefined, number>();
    for (const host of takers) {
      const around = outer.get(host);
      fewest.set(around, Math.min(fewest.get(around) ?? Number.POSITIVE_INFINITY, tasksBeside(host)));
    }
    for (const [host, factor] of factors) {
      const excess = tasksBeside(host) - (fewest.get(outer.get(host)) ?? 0);
      factors.set(host, factor / (1 + (WEIGHTS[at] ?? 0) * excess));
    }
  }
  return factors;
}
