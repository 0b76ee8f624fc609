/**
 * Creates or changes a config or secret for a Docker client. New content goes to all services that use the
 * file.
 */
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { fileChangedAt, fileDetailsOf, writeFileDetails } from '../../../model/objects/files/details.ts';
import { adoptFileVersion } from '../../../model/objects/files/manual.ts';
import { newestFileVersion } from '../../../model/objects/files/versions.ts';
import { isFailure } from '../../../model/services/find.ts';
import { rowSizeFault } from '../../../rows/records/write.ts';
import { nameTaken, OUT_OF_SEQUENCE_FAILURE } from '../../../views/swarm/objects.ts';
import { recordConfigSecretEvent, setStoredFile } from './files.ts';

export function editConfigOrSecret(
  state: State,
  { kind, name, bytes, labels, version }: Extract<Command, { command: 'editFile' }>,
): Failure | null {
  const { table } = state;
  const held = newestFileVersion(table, kind, name);
  if (version === null && held) return nameTaken(kind, name);
  if (version !== null && (!held || fileChangedAt(table, held.id) !== version))
    return OUT_OF_SEQUENCE_FAILURE;
  const misfit = rowSizeFault(state.config.tunables, 'Labels', {
    writes: 1,
    value: { labels, createdAt: state.wall },
  });
  if (misfit) return failure('BAD_REQUEST', `${kind} ${name}: ${misfit}`);
  const result =
    bytes &&
    setStoredFile(state, { command: 'setFile', file: { kind, name, bytes, isFolder: false }, stack: null });
  if (isFailure(result)) return result;
  const id = newestFileVersion(table, kind, name)?.id;
  if (id === undefined)
    return failure('BAD_REQUEST', `${kind} ${name} is empty: give it Data of 1 byte or more`);
  const details = fileDetailsOf(table, id);
  writeFileDetails(state, id, { ...details, labels });
  // `docker stack deploy` sends the content of its compose file with this label.
  if (bytes && STACK_LABEL in labels) adoptFileVersion(state, id);
  if (id === held?.id && !sameValue(labels, details.labels)) recordConfigSecretEvent(state, held, 'updated');
  return null;
}
