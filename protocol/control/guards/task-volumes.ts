/** Names the volumes of all tasks of a service, so that advice to copy data leaves out no replica. */

import { taskName } from '../../auction/slots/task-name.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { hasTemplate } from '../../base/formats/templates.ts';
import type { Slot } from '../../base/slot.ts';
import { slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { isGlobal, replicasOf, type Service } from '../../model/services/read.ts';
import { volumeExists } from '../../model/volumes/home.ts';
import { allWrittenSourcesOf, multiHostSourcesOf, replicaVolumeName } from '../../model/volumes/of-slot.ts';
import { writableMountsOf } from '../../model/volumes/removed-folders.ts';
import { decideSharing } from '../../model/volumes/sharing.ts';
import { halfSwitchOf, versionsInUse } from '../../views/queries/fallback-data.ts';
import { type Change, specsAfterChange } from './change.ts';

/** A volume or folder, as this specification names it. */
interface Mounted {
  spec: ServiceSpec;
  source: string;
}

/** A change from `held` to `spec`, which mounts `copies` in place of the data in use. */
export interface SwitchToCopies {
  held: Service;
  spec: ServiceSpec;
  copies: readonly string[];
}

const isOnePerReplica = (state: State, change: Change, { spec, source }: Mounted): boolean =>
  !isGlobal(spec) &&
  !multiHostSourcesOf(spec).includes(source) &&
  !decideSharing(state, source, specsAfterChange(state, change), change.facts?.volumes?.found);

/** True if all tasks of the specification get the same files, on whatever host they run. */
export function isOneForAllTasks(state: State, change: Change, mounted: Mounted): boolean {
  const { spec, source } = mounted;
  if (multiHostSourcesOf(spec).includes(source)) return !hasTemplate(source);
  return !isGlobal(spec) && !isOnePerReplica(state, change, mounted);
}

/** Names the volume that a slot will have. No decision about its sharing may be stored yet. */
export function volumeAfterChange(state: State, change: Change, mounted: Mounted, slot: Slot): string {
  const isOwn = isOnePerReplica(state, change, mounted);
  return replicaVolumeName(mounted.source, isOwn ? Number(slotIndex(slot)) : 1);
}

const replicaNumbers = (spec: ServiceSpec): number[] =>
  Array.from({ length: Math.max(1, replicasOf(spec)) }, (_, at) => at + 1);

const describeReplicaVolumes = (source: string, numbers: readonly number[]): string =>
  shortList(numbers.map((number) => replicaVolumeName(source, number)));

export function describeTaskVolumes(state: State, change: Change, mounted: Mounted): string {
  const { spec, source } = mounted;
  if (isOnePerReplica(state, change, mounted)) return describeReplicaVolumes(source, replicaNumbers(spec));
  return isGlobal(spec) && !multiHostSourcesOf(spec).includes(source) ? `${source} on each host` : source;
}

/** Advises to refresh each copy from what the service writes at that path now. */
export function refreshAdvice(state: State, change: Change, planned: SwitchToCopies): string {
  const { held, spec, copies } = planned;
  const steps = copies.map((source) => refreshStep(state, change, held, { spec, source }));
  return `bring ${steps.join(', and ')}${exceptTasksOn(state, change, planned)}`;
}

function refreshStep(state: State, change: Change, held: Service, copy: Mounted): string {
  const original = findOriginal(state, held, copy);
  const all = `${describeTaskVolumes(state, change, copy)} up to date`;
  if (!original) return all;
  if (!isOnePerReplica(state, change, copy))
    return `${all} from ${describeTaskVolumes(state, change, original)}`;
  // A replica that never had the original may have its latest data in the other volume.
  if (!isOnePerReplica(state, change, original)) {
    const former = replicaNumbers(copy.spec).slice(
      0,
      isGlobal(held.spec) ? undefined : replicaNumbers(held.spec).length,
    );
    return `${describeReplicaVolumes(copy.source, former)} up to date from ${describeTaskVolumes(state, change, original)}`;
  }
  const numbers = replicaNumbers(copy.spec).filter(
    (number) => number === 1 || volumeExists(state, replicaVolumeName(original.source, number)),
  );
  const [to, from] = [copy, original].map(({ source }) => describeReplicaVolumes(source, numbers));
  return `${to} up to date from ${from}${numbers.length > 1 ? ', replica by replica' : ''}`;
}

/** Returns undefined unless the versions in use write exactly one other volume at the path of the copy. */
function findOriginal(state: State, held: Service, copy: Mounted): Mounted | undefined {
  const targets = writableMountsOf(copy.spec).flatMap(({ path, target }) =>
    path === copy.source ? target : [],
  );
  const found = versionsInUse(state, held).flatMap(({ spec }) =>
    writableMountsOf(spec)
      .filter(({ path, target }) => path !== copy.source && targets.includes(target))
      .map(({ path }) => ({ spec, source: path })),
  );
  return found.every(({ source }) => source === found[0]?.source) ? found[0] : undefined;
}

/**
 * After half a switch, some copies are in use, and have the latest writes. A copy that the replicas share has
 * only a part of them, and its original has the rest.
 */
function exceptTasksOn(state: State, change: Change, { held, spec, copies }: SwitchToCopies): string {
  const half = halfSwitchOf(state, held);
  const isCopyWrittenBy = ({ spec }: Service): boolean =>
    allWrittenSourcesOf(spec).some((source) => copies.includes(source));
  if (!half || !versionsInUse(state, held).some(isCopyWrittenBy)) return '';
  const names = (isCopyWrittenBy(held) ? half.switched : half.left).map((slot) => taskName(state, slot));
  const isShared = (one: Mounted | undefined): boolean => !!one && isOneForAllTasks(state, change, one);
  const needsMerge = copies.some(
    (source) => isShared({ spec, source }) && isShared(findOriginal(state, held, { spec, source })),
  );
  return needsMerge
    ? `, and keep what ${names.join(', ')} ${names.length > 1 ? 'have' : 'has'} written to ${shortList(copies)}`
    : `, except for ${names.join(', ')}, whose data is already there`;
}
