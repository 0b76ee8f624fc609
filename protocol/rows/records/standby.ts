/**
 * A host's part in the standby copies of a volume: where it sends them, or the one that it keeps (rule F2).
 */
import { MAX_STANDBY_COPIES } from '../../base/formats/standby.ts';
import { MAX_DATE_MS } from '../../base/time.ts';
import { flag, integer, list, nullable, object, optional, text } from '../../base/wire/shape.ts';
import type { RecordKind } from './kind.ts';
import { isVolumeRowId } from './volume.ts';

export const MAX_STANDBY_TEXT = 400;
const time = integer(0, MAX_DATE_MS);

const plan = object({
  keepers: list(text(40), MAX_STANDBY_COPIES),
  /** when the standby hosts or the interval last changed, in Unix ms */
  since: time,
  everyMs: integer(),
  /** why the last sync has failed, or why standby hosts are missing */
  error: nullable(text(MAX_STANDBY_TEXT)),
  /** set while the pauses take half of their limit or more: what to do (rule M5) */
  warning: optional(text(MAX_STANDBY_TEXT)),
  /**
   * for `failover: fenced`: the successors, to which the volume may fail over, and the `since` of the home
   * that they were chosen for (rule F8)
   */
  fence: optional(object({ heirs: list(text(40), 100), home: time })),
  /**
   * the volume is synced separately, since a pause together with the other volumes of the stack was too long
   * (rule F9)
   */
  isApart: optional(flag),
});
export type StandbyPlan = ReturnType<typeof plan>;

const held = object({
  from: text(40),
  line: integer(),
  /** the copy is younger than three intervals; `takenAt` is then that of some earlier sync (rule F3) */
  isCurrent: flag,
  takenAt: time,
  /** the most writes that a failover gives up; null: all since `takenAt` */
  lostMs: nullable(integer()),
  /** for automatic failover while the primary is failed: why the volume has not failed over to this host */
  waits: nullable(text(MAX_STANDBY_TEXT)),
  /** with `waits`: the failover only needs time; a stored row may lack it */
  isDue: optional(flag),
  /** why this host could not start the tasks */
  fault: optional(text(MAX_STANDBY_TEXT)),
  /** the mark that the primary had when the sync began (rule D40) */
  finalMark: optional(integer()),
});
export type StandbyRecord = ReturnType<typeof held>;

/** id = volume, group = host; `accepts`: `since` of the primary's copy whose syncs this host is ready for */
const parse = object({
  plan: nullable(plan),
  accepts: nullable(time),
  held: nullable(held),
  /**
   * set by the primary once its tasks have ended for a drain or a shutdown, until one starts again (rule D41)
   */
  finalMark: optional(integer()),
});
type Parsed = ReturnType<typeof parse>;
export type StandbyBody = Omit<Parsed, 'finalMark'> & Partial<Parsed>;

export const standbyKind: RecordKind<StandbyBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  // Older hosts keep rows of unknown kinds, so a row that ended with its epoch would be repaired for ever.
  outlivesOrigin: true,
  mayWrite: (id, group, origin) => group === origin && isVolumeRowId(id),
};
