/**
 * A host's record that it has a volume with data. It stays when that host is lost or removed: the data may
 * come back (rule D1).
 */
import { MAX_DATE_MS } from '../../base/time.ts';
import { flag, integer, object, oneOf, optional, text } from '../../base/wire/shape.ts';
import type { RecordKind } from './kind.ts';
import { isVolumeRowId } from './volume.ts';

/**
 * The task of an anonymous volume. `isFormer`: the task has gone on without it; `holds`: as the engine last
 * saw it (rule D18).
 */
const anonymous = object({
  slot: text(200),
  task: text(400),
  path: text(4_096),
  generation: text(200),
  isFormer: flag,
  holds: optional(oneOf('nothing', 'files', 'aof')),
  /** a separate field rather than a value of `holds`, since older hosts would refuse the row */
  hasRdb: optional(flag),
  /** a task has written a file; only set while no member is older, since all must agree on it (rule D19) */
  isWritten: optional(flag),
  /** the task has gone on elsewhere before the mesh knew of these files, and nobody has given them up */
  isMissed: optional(flag),
  /** the image that has filled it before a task wrote there */
  seededBy: optional(text(4_096)),
  /** the id of that image, while the volume has only its files; only set while no member is older */
  onlyImage: optional(text(200)),
});
type Use = ReturnType<typeof anonymous>;
export type AnonymousVolumeUse = Omit<
  Use,
  'holds' | 'hasRdb' | 'isWritten' | 'isMissed' | 'seededBy' | 'onlyImage'
> &
  Partial<Use>;

/**
 * Describes a set-aside volume. The volume holds the former primary's data after a `takeover`, a copy left by
 * a move, a standby, or files replaced by a restore. It has the writes up to `at` (rule F5).
 */
const aside = object({
  of: text(200),
  kind: oneOf('owner', 'copy', 'standby', 'restore'),
  at: integer(0, MAX_DATE_MS),
  takeover: optional(integer()),
  /** is the same for all volumes that one restore has replaced */
  batch: optional(integer()),
});
type ParsedAside = ReturnType<typeof aside>;
export type SetAsideInfo = Omit<ParsedAside, 'takeover' | 'batch'> & Partial<ParsedAside>;

/**
 * id = volume, group = host; `since`: Unix ms; `gone`: an operator has deleted the copy; `takeover`: the
 * stamp of the last failover before the copy was created (rule F5)
 */
const parse = object({
  since: integer(0, MAX_DATE_MS),
  gone: flag,
  unnamed: optional(anonymous),
  takeover: optional(integer()),
  aside: optional(aside),
  /**
   * the lineage of the data in use when the copy arrived, so that a move that broke off can be repeated
   * (rule D20)
   */
  lineage: optional(integer()),
  /**
   * for a copy that was given up while its host did not answer: its last write, but at least the time of that
   * decision (rule D5)
   */
  wroteUntil: optional(integer(0, MAX_DATE_MS)),
});
type Parsed = ReturnType<typeof parse>;
export interface CopyBody extends Pick<Parsed, 'since' | 'gone'> {
  unnamed?: AnonymousVolumeUse | undefined;
  takeover?: number | undefined;
  lineage?: number | undefined;
  wroteUntil?: number | undefined;
  aside?: SetAsideInfo | undefined;
}

export const copyKind: RecordKind<CopyBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  outlivesOrigin: true,
  mayWrite: (id, group, origin) => group === origin && isVolumeRowId(id),
};
