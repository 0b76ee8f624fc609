/**
 * Tells whether an edit that this host has just stored was overwritten by another host's edit. Neighbours
 * send their own rows before they confirm an edit, so the client can be told with its answer.
 */
import { readContent } from '../files/content.ts';
import { detailsOf } from '../files/details.ts';
import { newestOf } from '../files/versions.ts';
import type { Command } from '../input.ts';
import { declaredNetworks, type Network } from '../network/declared.ts';
import { entryOf, latest } from '../records/table.ts';
import type { State } from '../state.ts';
import { sameValue } from '../wire/same.ts';

/** True if another host's different value has replaced this host's value in one of these groups. */
export const isOverwritten = (
  { table, self }: State,
  kind: 'service' | 'node',
  id: string,
  groups: string[],
): boolean =>
  groups.some(
    (group) =>
      !sameValue(
        entryOf(table, kind, id, group, self)?.body.value,
        latest(table, kind, id, group)?.body.value,
      ),
  );

export function isFileOverwritten(
  state: State,
  { kind, name, labels, bytes }: Extract<Command, { command: 'editFile' }>,
): boolean {
  const id = newestOf(state.table, kind, name)?.id;
  if (id === undefined || !sameValue(detailsOf(state.table, id).labels, labels)) return true;
  return bytes !== null && !sameValue(readContent(state, id)?.bytes, bytes);
}

export function isNetworkOutdone({ table }: State, network: Network): boolean {
  const kept = declaredNetworks(table).find(({ name }) => name === network.name);
  return !!kept && !sameValue(kept, { ...network, id: kept.id });
}
