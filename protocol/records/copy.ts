/** A host's record that it has a volume with data. It stays when that host is lost or removed: the data may come back (rule D1). */
import { LAST_DATE_MS } from '../time.ts';
import { flag, integer, object, optional, text } from '../wire/shape.ts';
import type { RecordKind } from './kind.ts';
import { isVolumeId } from './volume.ts';

/** The task of a volume without a name. `isFormer`: the task has gone on without it (rule D18). */
const unnamed = object({
  slot: text(200),
  task: text(400),
  path: text(4_096),
  generation: text(200),
  isFormer: flag,
});
export type UnnamedUse = ReturnType<typeof unnamed>;

/** id = volume, group = host; `since`: Unix ms; `gone`: an operator has deleted the copy; `takeover`: stamp of the last one before the copy was made (rule F5) */
const parse = object({
  since: integer(0, LAST_DATE_MS),
  gone: flag,
  unnamed: optional(unnamed),
  takeover: optional(integer()),
});
type Parsed = ReturnType<typeof parse>;
export type CopyBody = Omit<Parsed, 'unnamed' | 'takeover'> & Partial<Parsed>;

export const copy: RecordKind<CopyBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  outlivesOrigin: true,
  mayWrite: (id, group, origin) => group === origin && isVolumeId(id),
};
