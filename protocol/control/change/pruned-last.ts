/** Chooses the pruned services that run on until their deploy has worked (rule C91). */

import { takesNoRequests } from '../../auction/slots/no-requests.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { hostRequirementsOf } from '../../model/services/options/index.ts';
import { declaredDependencies } from '../../model/services/parts.ts';
import { portKey } from '../../model/services/published.ts';
import { hostPortsOf, portsOf, reservationsOf, type Service } from '../../model/services/read.ts';
import { specOfVersion } from '../../model/services/releases.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { replacementOf } from '../../model/volumes/replacement.ts';
import { servingClaims } from '../../network/domains/served.ts';
import type { Change, ChangeStep } from '../guards/change.ts';
import { deferAddressRemovals, dnsNamesOf } from './kept-parts.ts';

/**
 * A service runs on if one of the `asked` addresses is still its own, or if a release that still runs depends
 * on it.
 */
export function servicesPrunedLast(
  state: State,
  change: Change,
  updating: readonly ChangeStep[],
  asked: readonly string[],
): Service[] {
  const able = (change.removed ?? []).filter((service) => canRunBeside(state, service, change.services));
  const oldOwners = able.filter((service) => deferAddressRemovals(state, service, asked).moved.length > 0);
  const needed = new Set([...updating.flatMap(({ held }) => held ?? []), ...oldOwners]);
  for (const user of needed) for (const service of able) if (dependsOn(user, service)) needed.add(service);
  return able.filter((service) => needed.has(service));
}

function dependsOn({ spec, fallback }: Service, { ownName }: Service): boolean {
  const releases = fallback ? [spec, specOfVersion(spec, fallback)] : [spec];
  return releases.flatMap(declaredDependencies).some(({ service }) => service === ownName);
}

function canRunBeside(state: State, pruned: Service, steps: readonly ChangeStep[]): boolean {
  const tasks = servingClaims(state, pruned);
  if (pruned.schedule || tasks.length === 0) return false;
  // Another service takes over no anonymous volumes, so these are no reason to stop first.
  const runsAlone =
    replacementOf(pruned).isStopFirst || tasks.some(({ row }) => takesNoRequests(state, pruned, row.id));
  // Any new service may be the replacement of the pruned one.
  const isRival = ({ held, spec }: ChangeStep): boolean =>
    !held && (runsAlone || (reserves(spec) && reserves(pruned.spec)));
  return !steps.some((step) => isRival(step) || needsPartOf(step, pruned));
}

const reserves = ({ TaskTemplate }: ServiceSpec): boolean =>
  Object.values(reservationsOf(TaskTemplate)).some((amount) => amount > 0);

const devicesOf = (spec: ServiceSpec): string[] =>
  hostRequirementsOf(spec).filter((one) => one.startsWith('path:/dev/'));

const overlap = (all: readonly string[], others: readonly string[]): boolean =>
  all.some((one) => others.includes(one));

/** True if the step needs a volume, folder, device, name or host port of the pruned service. */
function needsPartOf({ held, spec }: ChangeStep, pruned: Service): boolean {
  const ownedBy = (one: ServiceSpec): string[] => [...volumeSources(one), ...devicesOf(one)];
  const hasHostPortOf = (one: ServiceSpec, other: ServiceSpec): boolean =>
    overlap(hostPortsOf(one).map(portKey), portsOf(other).map(portKey));
  const shared = held ? ownedBy(held.spec) : [];
  const gained = ownedBy(spec).filter((one) => !shared.includes(one));
  return (
    overlap(gained, ownedBy(pruned.spec)) ||
    overlap(dnsNamesOf(spec, pruned.stack), dnsNamesOf(pruned.spec, pruned.stack)) ||
    hasHostPortOf(spec, pruned.spec) ||
    hasHostPortOf(pruned.spec, spec)
  );
}
