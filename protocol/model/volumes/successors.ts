/** Tells by what they use whether a new service takes the place of a pruned one (rule C91). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { imageRepository } from '../../base/formats/image-name.ts';
import { aliasesOf } from '../services/attachments.ts';
import { specImage } from '../services/image.ts';
import { hostRequirementsOf } from '../services/options/index.ts';
import { portKey, publishedAddresses } from '../services/published.ts';
import { hostPortsOf, portsOf, type Service, shortName } from '../services/read.ts';
import { allWrittenSourcesOf, volumeSources } from './of-slot.ts';

/** Lists the names by which others find a service. */
export const dnsNamesOf = (spec: ServiceSpec, stack: string | null): string[] => [
  shortName({ name: spec.Name, stack }),
  ...aliasesOf({ spec }),
];

const devicesOf = (spec: ServiceSpec): string[] =>
  hostRequirementsOf(spec).filter((one) => one.startsWith('path:/dev/'));

const overlap = (all: readonly string[], others: readonly string[]): boolean =>
  all.some((one) => others.includes(one));

/** True if the step needs a volume, folder, device or host port of the pruned service. */
export function needsPartOf(
  { held, spec }: { held: Service | undefined; spec: ServiceSpec },
  pruned: Service,
): boolean {
  const ownedBy = (one: ServiceSpec): string[] => [...volumeSources(one), ...devicesOf(one)];
  const hasHostPortOf = (one: ServiceSpec, other: ServiceSpec): boolean =>
    overlap(hostPortsOf(one).map(portKey), portsOf(other).map(portKey));
  const shared = held && !held.deferred?.pruned ? ownedBy(held.spec) : [];
  const gained = ownedBy(spec).filter((one) => !shared.includes(one));
  return (
    overlap(gained, ownedBy(pruned.spec)) ||
    hasHostPortOf(spec, pruned.spec) ||
    hasHostPortOf(pruned.spec, spec)
  );
}

export const hasNameOf = (spec: ServiceSpec, pruned: Service): boolean =>
  overlap(dnsNamesOf(spec, pruned.stack), dnsNamesOf(pruned.spec, pruned.stack));

/** A successor has the program, some data, an address or a name of the service whose place it takes. */
export function takesPlaceOf(spec: ServiceSpec, old: ServiceSpec, stack: string): boolean {
  if (imageRepository(specImage(spec)) === imageRepository(specImage(old))) return true;
  const partsOf = [allWrittenSourcesOf, publishedAddresses, (one: ServiceSpec) => dnsNamesOf(one, stack)];
  return partsOf.some((parts) => parts(spec).some((part) => parts(old).includes(part)));
}

/** True if the two must not both run for long, so that a failed deploy has to choose. */
export const replacesPruned = (successor: Service, pruned: Service): boolean =>
  takesPlaceOf(successor.spec, pruned.spec, pruned.stack ?? '') ||
  needsPartOf({ held: undefined, spec: successor.spec }, pruned);
