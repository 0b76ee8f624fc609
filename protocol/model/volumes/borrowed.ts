/** Finds the volumes and folders that a service writes through `volumes_from` (rules D9, D16). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath } from '../../base/formats/folder.ts';
import { type Slot, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { serviceNamed } from '../services/find.ts';
import { slotToColocateWith } from '../services/groups.ts';
import { containerJoins } from '../services/options/joins.ts';
import { checkedMountsOf } from '../services/options/mounts.ts';
import { isGlobal, type Service } from '../services/read.ts';
import { slotsWithAnonymousVolumes } from './anonymous.ts';
import { mountAt, presentAnonymousVolumes } from './anonymous-data.ts';
import { namedSlotVolumes, specsIn } from './of-slot.ts';

export interface WrittenMount {
  /** the service whose own mount it is */
  owner: ServiceSpec;
  path: string;
  /** empty for an anonymous volume */
  source: string;
}

/** The volumes of an image are only known once a task has run. */
export function ownMountsOf(state: State, owner: ServiceSpec): WrittenMount[] {
  const held = serviceNamed(state, owner.Name);
  const ofImage = (held ? slotsWithAnonymousVolumes(state, held) : [])
    .flatMap((slot) => presentAnonymousVolumes(state, held!, slot))
    .flatMap(({ path }) => (mountAt(owner, path) ? [] : path));
  return [
    ...checkedMountsOf(owner.TaskTemplate).flatMap((mount) =>
      mount.Type === 'tmpfs' || mount.ReadOnly
        ? []
        : { owner, path: cleanPath(mount.Target), source: mount.Source },
    ),
    ...[...new Set(ofImage)].map((path) => ({ owner, path, source: '' })),
  ];
}

/** Includes what the lenders borrow themselves. `specs`: all services, if a change is to give them others. */
export function borrowedMountsOf(
  state: State,
  spec: ServiceSpec,
  specs?: readonly ServiceSpec[],
  seen = new Set([spec.Name]),
): WrittenMount[] {
  const lent = containerJoins(spec).flatMap(({ part, service, isReadOnly }) => {
    if (part !== 'volumes' || isReadOnly || seen.has(service)) return [];
    seen.add(service);
    const lender = (specs ?? specsIn(state)).find(({ Name }) => Name === service);
    return lender ? [...ownMountsOf(state, lender), ...borrowedMountsOf(state, lender, specs, seen)] : [];
  });
  return lent.filter(({ path }) => !mountAt(spec, path));
}

/** Names a mount's data, and is the same for all services that write it. */
export const dataNameOf = ({ owner, path, source }: WrittenMount): string =>
  source || `${path} of ${owner.Name}`;

/** Names the volumes that a task of this host borrows, as its engine has them. */
export function borrowedVolumesOf(state: State, { spec }: Service, slot: Slot): string[] {
  return borrowedMountsOf(state, spec).flatMap(({ owner, path, source }) => {
    const lender = serviceNamed(state, owner.Name);
    const lent =
      lender && (isGlobal(owner) ? slotOf(lender.id, state.self) : slotToColocateWith(slot, lender));
    if (!lender || !lent) return [];
    return source
      ? namedSlotVolumes(state, lender, lent).flatMap((one) => (one.source === source ? one.name : []))
      : presentAnonymousVolumes(state, lender, lent).flatMap((one) => (one.path === path ? one.volume : []));
  });
}
