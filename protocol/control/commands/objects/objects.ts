/**
 * Stores and removes objects of the types that need no checks besides those of their declaration, and the
 * setting for encryption.
 */

import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { objectTypeNamed } from '../../../model/objects/index.ts';
import { deleteObject, loadObjects, saveObject } from '../../../model/objects/store.ts';
import type { ObjectType } from '../../../model/objects/type.ts';
import { keptRulesType } from '../../../model/objects/types/access.ts';
import { encryptionType } from '../../../model/objects/types/encryption.ts';
import { stackGrantsType } from '../../../model/objects/types/stack-grants.ts';
import { meshUserType } from '../../../model/objects/types/user.ts';
import { isFailure, notFound } from '../../../model/services/find.ts';
import { restoreKeptRules } from '../../../network/domains/access/former.ts';
import { ROTATED_ROLES, ROTATION_IN_BACKUP, rotateInvites } from '../../../views/swarm/rotation.ts';
import { restoreGrants } from '../../users/record-grants.ts';
import { forgetEncryption, setEncryption } from './encryption.ts';

/**
 * Services depend on files and networks, and Docker's clients on the version of the settings, so these have
 * their own commands.
 */
function findType(word: string): ObjectType | Failure {
  const type = objectTypeNamed(word);
  if (!type)
    return failure('BAD_REQUEST', `this agent does not support objects of type '${word}': upgrade it`);
  const isPlain = type.format === undefined || type.format === 'document';
  return isPlain ? type : failure('BAD_REQUEST', `a ${word} has commands of its own: see \`shoal help\``);
}

export function putObject(state: State, command: Extract<Command, { command: 'putObject' }>): Failure | null {
  if (command.type === encryptionType.type) return setEncryption(state, command.name, command.value);
  if (command.type === stackGrantsType.type) return restoreGrants(state, command.name, command.value);
  if (command.type === keptRulesType.type) return restoreKeptRules(state, command.name, command.value);
  const rotated = command.type === ROTATION_IN_BACKUP && ROTATED_ROLES.find((role) => role === command.name);
  if (rotated) {
    rotateInvites(state, rotated);
    return null;
  }
  const type = findType(command.type);
  const refusal = isFailure(type) ? type : saveObject(state, type, command.name, command.value);
  if (!refusal && type === meshUserType)
    emitEvent(state, {
      kind: 'user.added',
      detail: command.name,
      cause: 'by a restore',
      host: null,
      by: state.self,
    });
  return refusal;
}

export function removeObject(
  state: State,
  { type: word, name }: Extract<Command, { command: 'removeObject' }>,
): { removed: string } | Failure {
  if (word === encryptionType.type) return forgetEncryption(state);
  const type = findType(word);
  if (isFailure(type)) return type;
  if (deleteObject(state, type, name)) return { removed: name };
  return notFound(word, name, new Set(loadObjects(state, type).map((held) => held.name)));
}
