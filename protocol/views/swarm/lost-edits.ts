/**
 * Tells whether an edit that this host has just stored was overwritten by another host's edit. Neighbours
 * send their own rows before they confirm an edit, so the client can be told with its answer.
 */

import type { NetworkInput } from '../../base/contract/backup.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { readFileContent } from '../../model/objects/files/content.ts';
import { fileDetailsOf } from '../../model/objects/files/details.ts';
import { newestFileVersion } from '../../model/objects/files/versions.ts';
import { loadObject } from '../../model/objects/store.ts';
import { networkType } from '../../model/objects/types/network.ts';

export function isFileOverwritten(
  state: State,
  { kind, name, labels, bytes }: Extract<Command, { command: 'editFile' }>,
): boolean {
  const id = newestFileVersion(state.table, kind, name)?.id;
  if (id === undefined || !sameValue(fileDetailsOf(state.table, id).labels, labels)) return true;
  return bytes !== null && !sameValue(readFileContent(state, id)?.bytes, bytes);
}

export function isNetworkOverwritten(state: State, wanted: NetworkInput): boolean {
  const kept = loadObject(state, networkType, wanted.name);
  return kept !== null && !sameValue(kept, wanted);
}
