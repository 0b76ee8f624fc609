/**
 * The home of a volume: the host on which its data lives. The record outlives the service and the host
 * (rule D1).
 */

import { cleanPath, isBindPath } from '../../base/formats/folder.ts';
import { MAX_DATE_MS } from '../../base/time.ts';
import { flag, integer, list, nullable, object, optional, pair, text } from '../../base/wire/shape.ts';
import { escapeSlashes, unescapeSlashes } from './escape.ts';
import type { RecordKind } from './kind.ts';
import { MAX_ROW_NAME } from './row.ts';

/** Id of the rows about a volume. A bind mount counts as a volume too, and its name is its path (rule D6). */
export const volumeRowId = escapeSlashes;
export const volumeNameOfRowId = unescapeSlashes;

/**
 * True for a Docker volume name, with space for the number of a replica, or for the path of a bind mount that
 * fits into a row id.
 */
export const isVolumeName = (name: string): boolean =>
  isBindPath(name)
    ? name === cleanPath(name) && !/\p{Cc}/u.test(name) && volumeRowId(name).length <= MAX_ROW_NAME
    : /^[a-zA-Z0-9][\w.-]{0,119}$/.test(name);

/**
 * True only for the canonical id of a volume. Each volume has one id, so that no two records can disagree on
 * where its data is.
 */
export const isVolumeRowId = (id: string): boolean => {
  const name = volumeNameOfRowId(id);
  return volumeRowId(name) === id && isVolumeName(name);
};

/** The row fits this many forgotten copies. */
export const MAX_FORGOTTEN_COPIES = 500;
/** The row has the dates of this many older copies. */
export const MAX_LEFT_BEHIND_COPIES = 16;

/**
 * id = volume, group 'home'. `host`: null once its data was deleted; `since`: Unix ms; `filled`: the volume
 * exists there already, so that it is never passed on; `forgotten`: copies that an operator has given up, as
 * host and `since` of the copy; `isShared`: all tasks share this volume, else each replica has its own; null:
 * not settled yet; `isStandby`: the volume has failed over to the host's standby, or to the volume
 * `fromAside`; `awaitsLease`: it has done so by `failover: fenced`;
 * `movedFrom`: the host whose data it has got by a move; `dataSince`: when its data began, on whichever host;
 * `left`: copies that were out of use before this choice, as host and the time from which they lack the
 * writes;
 * `lineage`: only after a move, the time of the last restore or choice before it (rule D20);
 * `isByOperator`: an operator has put this host's copy in the place of all others (rule F5);
 * `chosen`: the row only repeats the choice that has this stamp (rule D23)
 */
const parse = object({
  host: nullable(text(40)),
  since: integer(0, MAX_DATE_MS),
  filled: flag,
  forgotten: list(pair(text(40), integer()), MAX_FORGOTTEN_COPIES),
  isShared: nullable(flag),
  isStandby: optional(flag),
  isByOperator: optional(flag),
  awaitsLease: optional(flag),
  fromAside: optional(text(200)),
  movedFrom: optional(text(40)),
  lineage: optional(integer()),
  chosen: optional(integer()),
  dataSince: optional(integer()),
  left: optional(list(pair(text(40), integer(0, MAX_DATE_MS)), MAX_LEFT_BEHIND_COPIES)),
});
type Parsed = ReturnType<typeof parse>;
export type VolumeBody = Pick<Parsed, 'host' | 'since' | 'filled' | 'forgotten' | 'isShared'> &
  Partial<Parsed>;

export const volumeKind: RecordKind<VolumeBody> = {
  writer: 'operator',
  retention: 'disk',
  parse,
  mayWrite: (id, group) => group === 'home' && isVolumeRowId(id),
};
