/**
 * Tells whether an edit that this host has just stored was overwritten by another host's edit. Neighbours
 * send their own rows before they confirm an edit, so the client can be told with its answer.
 */

import type { NetworkInput } from '../../base/contract/backup.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { readContent } from '../../model/objects/files/content.ts';
import { detailsOf } from '../../model/objects/files/details.ts';
import { newestOf } from '../../model/objects/files/versions.ts';
import { read } from '../../model/objects/store.ts';
import { network } from '../../model/objects/types/network.ts';

export function isFileOverwritten(
  state: State,
  { kind, name, labels, bytes }: Extract<Command, { command: 'editFile' }>,
): boolean {
  const id = newestOf(state.table, kind, name)?.id;
  if (id === undefined || !sameValue(detailsOf(state.table, id).labels, labels)) return true;
  return bytes !== null && !sameValue(readContent(state, id)?.bytes, bytes);
}

export function isNetworkOutdone(state: State, wanted: NetworkInput): boolean {
  const kept = read(state, network, wanted.name);
  return kept !== null && !sameValue(kept, wanted);
}
