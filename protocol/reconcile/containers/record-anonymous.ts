/**
 * Records the anonymous volumes that this host's containers have, and marks those that their slot has left
 * behind (rules D18, D19).
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { ownClaim } from '../../auction/claims/write.ts';
import { isKeptForRollback } from '../../auction/slots/rollout-rows.ts';
import { viewSlot } from '../../auction/slots/slots.ts';
import { taskEventFields, taskName } from '../../auction/slots/task-name.ts';
import type { AnonymousVolume, ObservedContainer } from '../../base/engine.ts';
import { type Slot, slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { hostsToUpgrade } from '../../membership/verdict/level.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { specImage } from '../../model/services/image.ts';
import type { Service } from '../../model/services/read.ts';
import { specOfTask } from '../../model/services/releases/of-task.ts';
import {
  type AnonymousVolumeRecord,
  allAnonymousVolumes,
  anonymousRecordOf,
  anonymousRecordsOf,
  anonymousVolumesOf,
  useIn,
} from '../../model/volumes/anonymous.ts';
import { copyHostsOf, recordCopyGone, writeCopy } from '../../model/volumes/home.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { hasWon, isHealthy } from '../../rows/records/claim.ts';
import type { AnonymousVolumeUse } from '../../rows/records/copy.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { bodyByOrigin } from '../../rows/records/table.ts';
import { writeRow } from '../../rows/records/write.ts';

const keptOf = ({ unnamed = [] }: ObservedContainer): AnonymousVolume[] =>
  unnamed.filter((one) => one.isKept);

const ownCopy = ({ table, self }: State, volume: string) => bodyByOrigin(table, 'copy', volume, self, self);

function write(state: State, volume: string, unnamed: AnonymousVolumeUse): void {
  const held = ownCopy(state, volume);
  if (held?.gone || sameValue(held?.unnamed, unnamed)) return;
  writeRow(state, 'copy', volume, state.self, { since: state.wall, gone: false, ...held, unnamed });
}

/** Records volumes of this host as those of a slot. Its tasks then run here, and mount them. */
export function recordAnonymousVolumes(
  state: State,
  slot: Slot,
  generation: Generation,
  volumes: readonly Pick<AnonymousVolume, 'path' | 'volume' | 'holds' | 'hasRdb' | 'isSeeded'>[],
  isFormer = false,
): void {
  const task = taskName(state, slot);
  for (const { path, volume, holds, hasRdb, isSeeded } of volumes) {
    const isWritten = isMarkedAsWritten(state, volume, holds) || undefined;
    const seededBy =
      ownCopy(state, volume)?.unnamed?.seededBy ?? (isSeeded ? imageOf(state, slot, generation) : undefined);
    write(state, volume, { slot, task, path, generation, isFormer, holds, hasRdb, isWritten, seededBy });
  }
}

/** Records the volumes that have only the image's files, so that an update can hand them over. */
function recordOnlySeeded(state: State, container: ObservedContainer, volumes: AnonymousVolume[]): void {
  if (volumes.length === 0 || hostsToUpgrade(state).length > 0) return;
  const { slot, generation } = splitClaimId(container.claim);
  const use = { slot, task: taskName(state, slot), generation, isFormer: false };
  const [seededBy, onlyImage] = [imageOf(state, slot, generation), container.image?.id ?? ''];
  for (const { path, volume, holds } of volumes)
    if (holds === 'nothing' && (!ownCopy(state, volume) || hasOnlySeededRow(state, volume)))
      write(state, volume, { ...use, path, holds, seededBy, onlyImage });
}

const hasOnlySeededRow = (state: State, volume: string): boolean =>
  ownCopy(state, volume)?.unnamed?.onlyImage !== undefined;

function imageOf({ services, table }: State, slot: Slot, generation: Generation): string | undefined {
  const service = services.get(slotService(slot));
  return service && specImage(specOfTask(table, service, generation));
}

function isMarkedAsWritten(state: State, volume: string, holds: AnonymousVolume['holds']): boolean {
  if (holds === 'nothing') return false;
  if (ownCopy(state, volume)?.unnamed?.isWritten) return true;
  return holds !== undefined && hostsToUpgrade(state).length === 0;
}

/**
 * Records the anonymous volumes of a container that was just started. Writes an event if it begins without
 * the files of an earlier container.
 */
export function noteAnonymousAtStart(state: State, container: ObservedContainer): void {
  const { slot, generation } = splitClaimId(container.claim);
  const kept = keptOf(container);
  const task = taskName(state, slot);
  const isNew = (path: string): boolean =>
    kept.some((one) => one.path === path && !anonymousRecordOf(state, one.volume));
  const service = state.services.get(slotService(slot));
  // The service may have given the volume a name of its own, with `external`.
  const named = service ? volumeSources(service.spec) : [];
  const isDropped = (one: AnonymousVolumeRecord): boolean =>
    one.slot === slot &&
    !one.isFormer &&
    !named.includes(one.volume) &&
    !kept.some(({ path }) => path === one.path);
  // A service that was removed and deployed again has other slots, but the same task names.
  const earlier = kept.some(({ path }) => isNew(path))
    ? allAnonymousVolumes(state).filter((one) => one.task === task)
    : anonymousVolumesOf(state, slot);
  const left = earlier.filter((one) => isNew(one.path) || isDropped(one)).sort((a, b) => a.since - b.since);
  for (const { path, volume, host } of new Map(left.map((one) => [one.path, one])).values()) {
    const from = hostName(state, host);
    const cause = `its previous files are in volume ${volume} on ${from}`;
    emitEvent(state, { kind: 'task.emptied', ...taskEventFields(state, slot), from, detail: path, cause });
  }
  // A copy that was given up counts again if its host has come back before the task found another one.
  for (const { volume } of kept) if (anonymousRecordOf(state, volume)?.isGivenUp) writeCopy(state, volume);
  recordAnonymousVolumes(state, slot, generation, kept);
}

/** Lists this host's containers of a slot that have run with anonymous volumes, the latest first. */
export const anonymousVolumeUsers = ({ local }: State, slot: Slot): ObservedContainer[] =>
  [...local.containers.values()]
    .filter((one) => one.unnamed && one.state !== 'created' && splitClaimId(one.claim).slot === slot)
    .sort((a, b) => (b.endedAt ?? Number.MAX_SAFE_INTEGER) - (a.endedAt ?? Number.MAX_SAFE_INTEGER));

/** True if no task is to mount this volume again. */
export function isRetiredVolume(state: State, volume: string): boolean {
  const held = ownCopy(state, volume);
  return held !== undefined && (held.unnamed?.isFormer ?? true);
}

/** Lists the volumes that the image has filled, and that may be deleted with this container. */
export function unneededSeededVolumes(state: State, { claim, unnamed = [] }: ObservedContainer): string[] {
  const isNeeded = (volume: string): boolean =>
    ownCopy(state, volume)?.unnamed?.isWritten === true ||
    inheritedAnonymousVolumes(state, splitClaimId(claim).slot).some((one) => one.volume === volume);
  return unnamed.flatMap(({ volume, isKept, isSeeded }) =>
    isSeeded && !isKept && !isNeeded(volume) ? volume : [],
  );
}

/**
 * Deletes the records of the volumes that have gone with a container which this host has removed. A record
 * that its slot may still use stays, since a container that is being created may have the volume.
 */
export function forgetSeededVolumes(state: State, removed: ObservedContainer): void {
  const { slot } = splitClaimId(removed.claim);
  const isWanted = state.services.get(slotService(slot))?.slots.includes(slot) === true;
  for (const volume of unneededSeededVolumes(state, removed)) {
    if (!hasOnlySeededRow(state, volume) || (isWanted && !isRetiredVolume(state, volume))) continue;
    if (!anonymousVolumeUsers(state, slot).some((one) => has(one, volume))) recordCopyGone(state, volume);
  }
}

/**
 * Brings this host's records of a service up to date, or those of one slot. Containers of an older agent get
 * their records here.
 */
export function syncAnonymousRecords(state: State, service: Service, only?: Slot): void {
  const { local, table } = state;
  if (!local.isReady || !local.hasInventory) return;
  const slots = new Set(
    only === undefined ? table.unnamedBySlot.keys() : table.unnamedBySlot.has(only) ? [only] : [],
  );
  for (const { claim, unnamed } of local.containers.values())
    if (unnamed) slots.add(splitClaimId(claim).slot);
  for (const slot of slots)
    if (slotService(slot) === service.id && (only ?? slot) === slot) settleSlot(state, service, slot);
}

function settleSlot(state: State, service: Service, slot: Slot): void {
  const containers = anonymousVolumeUsers(state, slot);
  // `noteAnonymousAtStart` comes first, since it tells new volumes by their missing records.
  if (containers.some((one) => isStarting(state, one))) return;
  recordAll(state, containers);
  const { holder } = viewSlot(state, service, slot);
  for (const one of anonymousRecordsOf(state, slot)) {
    if (one.host !== state.self) continue;
    const isLeftNow = !one.isFormer && isLeftBehind(state, one, containers, holder);
    if (!isLeftNow && !one.isFormer) continue;
    const hasNewFiles = one.holds === 'nothing' && containers.some((user) => hasFilesIn(user, one.volume));
    if (!isLeftNow && !hasNewFiles) continue;
    const use: AnonymousVolumeUse = { ...useIn(one), isFormer: true };
    if (hasNewFiles) {
      use.holds = 'files';
      use.isWritten = isMarkedAsWritten(state, one.volume, use.holds) || undefined;
    }
    // A replica may start elsewhere without its files (rule D19).
    const isAlone = service.slots.length === 1;
    const runsElsewhere = holder !== undefined && holder.row.origin !== state.self;
    if (use.isWritten && !one.isGivenUp && isAlone && runsElsewhere) use.isMissed = true;
    write(state, one.volume, use);
  }
}

const hasFilesIn = ({ unnamed = [] }: ObservedContainer, volume: string): boolean =>
  unnamed.some((one) => one.volume === volume && one.holds !== undefined && one.holds !== 'nothing');

function isStarting({ local }: State, { claim, name }: ObservedContainer): boolean {
  const work = local.work.get(claim);
  return work?.phase === 'starting' && work.container === name;
}

/**
 * Records each volume by the latest container that has it. Only a running container makes a former volume
 * count again.
 */
function recordAll(state: State, containers: readonly ObservedContainer[]): void {
  for (const container of containers) {
    const of = splitClaimId(container.claim);
    const isPresent =
      hasWon(ownClaim(state, of)?.body) &&
      containers.find(({ claim }) => claim === container.claim) === container;
    const own = (container.unnamed ?? []).filter(
      ({ volume }) => containers.find((one) => has(one, volume)) === container,
    );
    if (isPresent) {
      const counted = own.filter(
        ({ volume }) => container.state === 'running' || !isRetiredVolume(state, volume),
      );
      const { kept = [], seeded = [] } = Object.groupBy(counted, ({ isKept }) =>
        isKept ? 'kept' : 'seeded',
      );
      recordAnonymousVolumes(state, of.slot, of.generation, kept);
      recordOnlySeeded(state, container, seeded);
      continue;
    }
    for (const one of own.filter(({ isKept }) => isKept)) {
      const held = ownCopy(state, one.volume);
      // A task may write its first file when it stops.
      if (!held || hasOnlySeededRow(state, one.volume))
        recordAnonymousVolumes(state, of.slot, of.generation, [one], held?.unnamed?.isFormer ?? true);
    }
  }
}

const has = ({ unnamed = [] }: ObservedContainer, volume: string): boolean =>
  unnamed.some((one) => one.volume === volume && (one.isKept || one.isSeeded));

/** True if the slot serves without this volume, and the version that had it cannot return here. */
function isLeftBehind(
  state: State,
  { volume, slot, generation }: AnonymousVolumeRecord,
  containers: readonly ObservedContainer[],
  holder: ClaimEntry | undefined,
): boolean {
  const running = containers.filter((one) => one.state === 'running');
  if (running.some((one) => has(one, volume))) return false;
  const own = ownClaim(state, { slot, generation });
  // A container of the same version has other volumes only if this one was deleted behind the agent's back.
  if (own && hasWon(own.body)) return running.some(({ name }) => name === own.body.container);
  // After a move, the task on the old host may serve until it hears of it.
  const hasCopy = holder !== undefined && copyHostsOf(state, volume).includes(holder.row.origin);
  if (hasCopy && holder.row.origin !== state.self) return false;
  return isHealthy(holder?.body) && !(own && isKeptForRollback(own));
}
