/**
 * Tells whether an edit that this host has just stored was overwritten by another host's edit. Neighbours
 * send their own rows before they confirm an edit, so the client can be told with its answer.
 */

import type { NetworkInput } from '../contract/backup.ts';
import type { Command } from '../input.ts';
import { readContent } from '../objects/files/content.ts';
import { detailsOf } from '../objects/files/details.ts';
import { newestOf } from '../objects/files/versions.ts';
import { read } from '../objects/store.ts';
import { network } from '../objects/types/network.ts';
import type { State } from '../state.ts';
import { sameValue } from '../wire/same.ts';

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
