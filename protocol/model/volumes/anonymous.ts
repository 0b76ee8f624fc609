/**
 * Reads the records of anonymous volumes: those that an image declares, and mounts without a source. Only the
 * engine knows these volumes, so a host records each one as a copy that names its slot (rule D18).
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotIndex, slotOf, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import type { AnonymousVolumeUse } from '../../rows/records/copy.ts';
import { anonymousCopyEntries, entriesOf } from '../../rows/records/table.ts';
import { isGlobal } from '../services/parts.ts';
import type { Service } from '../services/read.ts';
import { latestHomeRow } from './home-row.ts';

export interface AnonymousVolumeRecord extends AnonymousVolumeUse {
  volume: string;
  /** the volume's home, or the host whose copy was given up */
  host: HostId;
  since: Millis;
  isGivenUp: boolean;
}

/**
 * Names the release whose containers begin with empty anonymous volumes. It is no part of the specification.
 */
export const RENEW_ANONYMOUS_GROUP = 'RenewsAnonymous';

const SCRATCH = /^\/(?:tmp|run|var\/(?:run|cache|log))(?:\/|$)/;

/** True for paths whose files no program needs after an update. */
export const isScratchPath = (path: string): boolean => SCRATCH.test(path);

/**
 * Returns the record of a volume's home, since a move leaves a copy behind. A home that has no row yet, as a
 * host that has joined again, gets that of another host. Undefined for a named volume.
 */
export function anonymousRecordOf(state: State, volume: string): AnonymousVolumeRecord | undefined {
  const { table } = state;
  const rows = entriesOf(table, 'copy', volume).filter(({ body }) => body.unnamed);
  if (rows.length === 0) return undefined;
  const home = latestHomeRow(table, volume);
  const chosen = home?.filled ? home.host : null;
  const oldestFirst = rows.toSorted((a, b) => a.body.since - b.body.since);
  const counted = oldestFirst.find(
    ({ row, body }) =>
      !body.gone && !home?.forgotten.some(([host, since]) => host === row.origin && since === body.since),
  );
  if (chosen === null && rows.every(({ body }) => body.gone)) return undefined;
  const own = rows.find(({ row, body }) => row.origin === chosen && !body.gone) ?? counted ?? oldestFirst[0]!;
  const restored = rows.find(({ row, body }) => isRestoredSlot(body.unnamed!.slot) && row.hlc > own.row.hlc);
  const { unnamed, since } = (restored ?? own).body;
  const use = unnamed!;
  const slot = (isRestoredSlot(use.slot) && slotOfTask(state, use.task)) || use.slot;
  const isGivenUp = chosen === null && counted === undefined;
  return { ...use, slot, volume, host: chosen ?? own.row.origin, since, isGivenUp };
}

const RESTORED = 'restored.';

/** A restore comes before its services and their ids, so its record names the task in place of the slot. */
export const restoredSlotOf = (task: string): Slot => RESTORED + task;

const isRestoredSlot = (slot: Slot): boolean => slot.startsWith(RESTORED);

export function slotOfTask({ services }: State, task: string): Slot | undefined {
  const dot = task.lastIndexOf('.');
  const service = [...services.values()].find(({ name }) => name === task.slice(0, dot));
  return service && slotOf(service.id, task.slice(dot + 1));
}

const recordsIn = (state: State, slots: Iterable<Slot>): AnonymousVolumeRecord[] =>
  [...new Set([...slots].flatMap((slot) => anonymousCopyEntries(state.table, slot).map(({ row }) => row.id)))]
    .flatMap((volume) => anonymousRecordOf(state, volume) ?? [])
    .sort((a, b) => a.since - b.since || (a.volume < b.volume ? -1 : 1));

/** True while the volume has only its image's files. It is then recorded just to be handed over. */
export const isOnlySeeded = ({ onlyImage }: AnonymousVolumeUse): boolean => onlyImage !== undefined;

/** Lists the volumes that a slot has or had, on all hosts, the oldest first. */
export const anonymousVolumesOf = (state: State, slot: Slot): AnonymousVolumeRecord[] =>
  anonymousRecordsOf(state, slot).filter((one) => !isOnlySeeded(one));

/** Like `anonymousVolumesOf`, but with the volumes that have only their image's files. */
export function anonymousRecordsOf(state: State, slot: Slot): AnonymousVolumeRecord[] {
  if (state.table.unnamedBySlot.size === 0) return [];
  const task = `${state.services.get(slotService(slot))?.name}.${slotIndex(slot)}`;
  return recordsIn(state, [slot, restoredSlotOf(task)]).filter((one) => one.slot === slot);
}

export const hasTaskLeftVolume = (state: State, { slot, path, volume }: AnonymousVolumeRecord): boolean =>
  anonymousVolumesOf(state, slot).findLast((one) => one.path === path && !one.isFormer)?.volume !== volume;

export const allAnonymousVolumes = (state: State): AnonymousVolumeRecord[] =>
  recordsIn(state, state.table.unnamedBySlot.keys()).filter((one) => !isOnlySeeded(one));

/**
 * The data folders of PostgreSQL, MySQL, MariaDB, MongoDB and RabbitMQ, in their official images and those of
 * Bitnami.
 */
const DATABASE =
  /^\/(?:var\/lib\/(?:postgresql(?:\/data)?|mysql|rabbitmq(?:\/mnesia)?)|data\/db|bitnami\/(?:postgresql|mysql|mariadb|mongodb|rabbitmq(?:\/mnesia)?))$/;

export const isDatabasePath = (path: string): boolean => DATABASE.test(path);

/** If the agent cannot see the files, the data folder of a database counts as filled. */
export const hasFiles = ({ path, holds }: AnonymousVolumeUse): boolean =>
  holds ? holds !== 'nothing' : DATABASE.test(path);

/** False only if the agent has seen the volume untouched. */
export const mayHoldData = ({ holds }: AnonymousVolumeUse): boolean => holds !== 'nothing';

/** Lists the slots that may have anonymous volumes. Those of a global service depend on its hosts. */
export const slotsWithAnonymousVolumes = ({ table }: State, { id, spec, slots }: Service): readonly Slot[] =>
  isGlobal(spec) ? [...table.unnamedBySlot.keys()].filter((slot) => slotService(slot) === id) : slots;

export const hasAnonymousData = (state: State, service: Service): boolean =>
  slotsWithAnonymousVolumes(state, service).some((slot) => anonymousVolumesOf(state, slot).some(mayHoldData));

/** Nothing but an operator gives such a volume up. Redis does not count, since it may be a cache. */
export const holdsDatabase = (one: AnonymousVolumeUse): boolean => DATABASE.test(one.path) && hasFiles(one);

/** Returns the part of a record that a row has. */
export function useIn(record: AnonymousVolumeRecord): AnonymousVolumeUse {
  const { volume, host, since, isGivenUp, ...use } = record;
  return use;
}

/** Returns what a new copy says about its task, so that the task finds it after the old copy is deleted. */
export function anonymousUseFor(state: State, volume: string): AnonymousVolumeUse | undefined {
  const record = anonymousRecordOf(state, volume);
  return record && useIn(record);
}

/** Returns the name under which `exclude` of a backup lists a volume: `SERVICE:PATH` for an anonymous one. */
export function excludedNameOf(state: State, volume: string): string {
  const use = anonymousRecordOf(state, volume);
  const service = use?.isFormer === false ? state.services.get(slotService(use.slot)) : undefined;
  return use && service ? `${service.name}:${use.path}` : volume;
}
