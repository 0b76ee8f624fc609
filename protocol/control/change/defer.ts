/** Decides what a deploy takes away last (rule C91). `commands/deploy/finish.ts` does that, once the deploy has worked. */

import { viewsOf } from '../../auction/updates/watch.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { UnfinishedDeploy } from '../../base/contract/results.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { makesVersion } from '../../base/wait/standing.ts';
import { meshLevel, SINCE_0_8 } from '../../membership/verdict/level.ts';
import {
  DEFERRED_GROUP,
  type DeferredRemovals,
  keepsAnything,
  NO_REMOVALS,
} from '../../model/services/deferred.ts';
import { askedSpec } from '../../model/services/owners.ts';
import { publishedAddresses } from '../../model/services/published.ts';
import { isGlobal, replicasOf, type Service } from '../../model/services/read.ts';
import { writeGroup } from '../../model/services/write.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import { updateInfo } from '../../views/queries/update.ts';
import { type Change, type Step, untouchedBy } from '../guards/change.ts';
import { keptAddresses, keptNetworks } from './kept-parts.ts';
import { prunedLast } from './pruned-last.ts';
import { groupsToWrite } from './spec-rows.ts';

export interface Deferral {
  /** they replace what these services keep at present */
  removals: Map<Service, DeferredRemovals>;
  /** names of the services that must work before anything is taken away */
  awaits: string[];
}

const isUnfinished = (state: State, service: Service): boolean =>
  updateInfo(state, service, viewsOf(state, service)).update !== null;

/** An update that is unfinished or has failed counts too, so that a repeated deploy keeps the same things. */
const isUpdating = (state: State, { held, spec }: Step): boolean =>
  !held || makesVersion(groupsToWrite(state, held.id, spec)) || isUnfinished(state, held);

/** Call this before the change is written. */
export function planDeferral(state: State, change: Change): Deferral {
  const { origin, services: steps, stack = null } = change;
  const held = steps.flatMap((step) => step.held ?? []);
  const isDeploy = origin === 'file' && stack !== null;
  const ending = new Map(isDeploy || origin === 'restore' ? held.map((one) => [one, NO_REMOVALS]) : []);
  if (!isDeploy || meshLevel(state) < SINCE_0_8.level) return { removals: ending, awaits: [] };
  const mates = untouchedBy(state, change).filter((one) => one.stack === stack);
  const { removals, awaits } = deferRemovals(state, change, mates);
  // With `--only`, the deploy that mends the last failed service also ends what the others keep for it.
  const failing = mates.filter((one) => one.back || isUnfinished(state, one)).map(({ ownName }) => ownName);
  for (const service of [...held, ...mates]) {
    if (!service.deferred) continue;
    const { stamp: _, ...before } = service.deferred;
    const isBlocked = change.waits && before.awaits.some((name) => failing.includes(name));
    const taken = steps.map(({ spec }) => spec.Name).filter((name) => before.awaits.includes(name));
    if (held.includes(service)) {
      if (isBlocked && !before.pruned) removals.delete(service);
    } else if (!isBlocked && !before.pruned && taken.length > 0) {
      removals.set(service, change.waits ? before : NO_REMOVALS);
      awaits.push(...taken);
    }
  }
  return { removals, awaits: [...new Set(awaits)] };
}

function deferRemovals(state: State, change: Change, mates: readonly Service[]): Deferral {
  const { services: steps, waits = false } = change;
  const hasTasks = (spec: ServiceSpec): boolean => isGlobal(spec) || replicasOf(spec) > 0;
  const owners = waits ? [...steps.map(({ spec }) => spec), ...mates.map(askedSpec)].filter(hasTasks) : [];
  const asked = owners.flatMap(publishedAddresses);
  const updating = steps.filter((step) => isUpdating(state, step));
  const removals = new Map<Service, DeferredRemovals>();
  for (const { held, spec } of steps) {
    const ofOthers = asked.filter((address) => !publishedAddresses(spec).includes(address));
    if (held) removals.set(held, keptAddresses(state, held, ofOthers));
  }
  for (const service of waits ? prunedLast(state, change, updating, asked) : [])
    removals.set(service, { ...keptAddresses(state, service, asked), pruned: 'running' });
  const moved = [...removals.values()].flatMap((one) => one.moved);
  const newOwners = owners.filter((spec) => publishedAddresses(spec).some((one) => moved.includes(one)));
  const awaits = [...updating.map(({ spec }) => spec), ...newOwners].map(({ Name }) => Name);
  const networksOf = keptNetworks(change, updating, waits && awaits.length > 0);
  for (const step of steps)
    if (step.held) removals.set(step.held, networksOf(step, removals.get(step.held)!));
  return { removals, awaits };
}

const isEmpty = (removals: DeferredRemovals): boolean =>
  !keepsAnything(removals) && removals.early.length + removals.handedOver.length === 0;

export function refuseOversized({ config }: State, { removals, awaits }: Deferral): Failure | null {
  for (const [{ name }, kept] of removals) {
    const body = { writes: Number.MAX_SAFE_INTEGER, value: { ...kept, awaits } };
    const misfit = isEmpty(kept) ? null : rowSizeFault(config.tunables, DEFERRED_GROUP, body);
    if (!misfit) continue;
    const why = `service ${name} has too many domains to keep them until this deploy has worked (${misfit})`;
    return failure('BAD_SPEC', `${why}: deploy with --detach, which moves them at once`, 'release-size');
  }
  return null;
}

export function writeDeferred(state: State, { id, deferred }: Service, removals: DeferredRemovals): void {
  if (!isEmpty(removals)) writeGroup(state, id, DEFERRED_GROUP, removals);
  else if (deferred) writeGroup(state, id, DEFERRED_GROUP, null);
}

/** Writes all rows with one stamp. Undefined: nothing is kept, so the deploy needs no second request. */
export function writeDeferral(state: State, { removals, awaits }: Deferral): UnfinishedDeploy | undefined {
  for (const [service, kept] of removals) writeDeferred(state, service, { ...kept, awaits });
  return [...removals.values()].some(keepsAnything) ? { stamp: state.meta.hlc, awaits } : undefined;
}
