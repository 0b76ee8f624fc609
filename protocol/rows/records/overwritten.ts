import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { entryOf, latestEntry } from './table.ts';

/** True if another host's different value has replaced this host's value in one of these groups. */
export const isOwnEditOverwritten = (
  { table, self }: State,
  kind: 'service' | 'node',
  id: string,
  groups: string[],
): boolean =>
  groups.some(
    (group) =>
      !sameValue(
        entryOf(table, kind, id, group, self)?.body.value,
        latestEntry(table, kind, id, group)?.body.value,
      ),
  );
