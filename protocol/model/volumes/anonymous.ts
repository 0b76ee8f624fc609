/**
 * Reads the records of anonymous volumes: those that an image declares, and mounts without a source. Only the
 * engine knows these volumes, so a host records each one as a copy that names its slot (rule D18).
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { isDrained } from '../../membership/verdict/view.ts';
import type { AnonymousVolumeUse, CopyBody } from '../../rows/records/copy.ts';
import type { Generation } from '../../rows/records/generation.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { anonymousCopyEntries, bodyByOrigin } from '../../rows/records/table.ts';
import { checkedMountsOf } from '../services/options/mounts.ts';
import type { Service } from '../services/read.ts';
import { copyHostsOf, homeWithData } from './home.ts';
import { asksToStartFirst, cannotRunSideBySide } from './replacement.ts';

export interface AnonymousVolumeRecord extends AnonymousVolumeUse {
  volume: string;
  host: HostId;
  since: Millis;
}

/**
 * Names the release whose containers begin with empty anonymous volumes. It is no part of the specification.
 */
export const RENEW_ANONYMOUS_GROUP = 'RenewsAnonymous';

const SCRATCH = /^\/(?:tmp|run|var\/(?:run|cache|log))(?:\/|$)/;

/** True for paths whose files no program needs after an update. */
export const isScratchPath = (path: string): boolean => SCRATCH.test(path);

/**
 * A host that has joined again has a new id. Once an operator has chosen that host, the row of its former id
 * counts for it, until it has written a row under the new id.
 */
function read(state: State, { row, body }: RowEntry<CopyBody>): AnonymousVolumeRecord[] {
  const host = homeWithData(state, row.id) ?? row.origin;
  const isReplaced = host !== row.origin && bodyByOrigin(state.table, 'copy', row.id, host, host)?.unnamed;
  return body.unnamed && !isReplaced ? [{ ...body.unnamed, volume: row.id, host, since: body.since }] : [];
}

/** Lists the volumes that a slot has or had, on all hosts, the oldest first. */
export const anonymousVolumesOf = (state: State, slot: Slot): AnonymousVolumeRecord[] =>
  anonymousCopyEntries(state.table, slot)
    .flatMap((entry) => read(state, entry))
    .sort((a, b) => a.since - b.since || (a.volume < b.volume ? -1 : 1));

export const allAnonymousVolumes = (state: State): AnonymousVolumeRecord[] =>
  [...state.table.unnamedBySlot.keys()].flatMap((slot) => anonymousVolumesOf(state, slot));

/** True if the service asks for new tasks beside the old ones, and nothing else rules that out. */
export const asksAndCanStartFirst = (service: Service): boolean =>
  asksToStartFirst(service) && !cannotRunSideBySide(service);

/**
 * Lists the volumes that a new container of this generation takes over. An update that starts first leaves
 * them to the old container.
 */
export function inheritedAnonymousVolumes(
  state: State,
  slot: Slot,
  generation?: Generation,
): AnonymousVolumeRecord[] {
  const service = state.table.unnamedBySlot.has(slot) && state.services.get(slotService(slot));
  if (!service) return [];
  const wanted = generation === undefined ? [service.generation, ...service.alike] : [generation];
  return anonymousVolumesOf(state, slot).filter(
    (one) => !one.isFormer && (wanted.includes(one.generation) || !asksAndCanStartFirst(service)),
  );
}

/**
 * True if an update hands anonymous volumes from the slot's old container to its new one. `host`: only on
 * that host.
 */
export function inheritsAnonymousVolumes(state: State, slot: Slot, host?: HostId): boolean {
  const service = state.table.unnamedBySlot.has(slot) && state.services.get(slotService(slot));
  if (!service || asksAndCanStartFirst(service)) return false;
  return inheritedAnonymousVolumes(state, slot).some((one) => host === undefined || one.host === host);
}

/**
 * The data folders of PostgreSQL, MySQL, MariaDB, MongoDB and RabbitMQ, in their official images and those of
 * Bitnami.
 */
const DATABASE =
  /^\/(?:var\/lib\/(?:postgresql(?:\/data)?|mysql|rabbitmq(?:\/mnesia)?)|data\/db|bitnami\/(?:postgresql|mysql|mariadb|mongodb|rabbitmq(?:\/mnesia)?))$/;

export const isDatabasePath = (path: string): boolean => DATABASE.test(path);

/** If the agent cannot see the files, the data folder of a database counts as filled. */
export const hasFiles = ({ path, holds }: AnonymousVolumeRecord): boolean =>
  holds ? holds !== 'nothing' : DATABASE.test(path);

export const isAnonymousGivenUp = (state: State, { volume, host }: AnonymousVolumeRecord): boolean =>
  homeWithData(state, volume) !== host && !copyHostsOf(state, volume).includes(host);

const isDatabase = (one: AnonymousVolumeRecord): boolean =>
  one.holds === 'aof' || (DATABASE.test(one.path) && hasFiles(one));

/** True if the service now has a tmpfs at the volume's path, which is how an operator declares a cache. */
function isNowInMemory(state: State, { slot, path }: AnonymousVolumeRecord): boolean {
  const service = state.services.get(slotService(slot));
  const mounts = service ? checkedMountsOf(service.spec.TaskTemplate) : [];
  return mounts.some(({ Type, Target }) => Type === 'tmpfs' && Target === path);
}

/**
 * Lists the anonymous volumes for which the slot waits as it does for named volumes. Most Redis snapshots
 * belong to caches, so a volume with one counts only while its host is drained, also during the reboot for
 * which it was drained.
 */
export const anonymousDatabaseVolumes = (state: State, slot: Slot): AnonymousVolumeRecord[] =>
  anonymousBlockingDrain(state, slot).filter(
    (one) => isDatabase(one) || (isDrained(state, one.host) && !isRemovedHost(state.table, one.host)),
  );

/**
 * Lists the anonymous volumes from which no drain or move may separate the slot. A volume that the slot has
 * left already, as under an older version, does not count.
 */
export function anonymousBlockingDrain(state: State, slot: Slot): AnonymousVolumeRecord[] {
  const all = inheritedAnonymousVolumes(state, slot);
  return all.filter(
    (one) =>
      (isDatabase(one) || (one.hasRdb && !isNowInMemory(state, one))) &&
      all.findLast(({ path }) => path === one.path) === one &&
      !isAnonymousGivenUp(state, one),
  );
}
