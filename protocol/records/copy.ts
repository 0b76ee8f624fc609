/** A host's record that it has a volume with data. It stays when that host is lost or removed: the data may come back (rule D1). */
import { LAST_DATE_MS } from '../time.ts';
import { flag, integer, object } from '../wire/shape.ts';
import type { RecordKind } from './kind.ts';
import { isVolumeId } from './volume.ts';

/** id = volume, group = host; `since`: Unix ms; `gone`: an operator has deleted the copy */
const parse = object({ since: integer(0, LAST_DATE_MS), gone: flag });
export type CopyBody = ReturnType<typeof parse>;

export const copy: RecordKind<CopyBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  outlivesOrigin: true,
  mayWrite: (id, group, origin) => group === origin && isVolumeId(id),
};
