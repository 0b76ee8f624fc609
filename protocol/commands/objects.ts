/** Stores and removes objects of the types that need no checks besides those of their declaration, and the setting for encryption. */

import type { Failure } from '../contract/errors.ts';
import { happened } from '../events.ts';
import type { Command } from '../input.ts';
import { typeNamed } from '../objects/index.ts';
import { list, put, remove } from '../objects/store.ts';
import type { ObjectType } from '../objects/type.ts';
import { encryption } from '../objects/types/encryption.ts';
import { user } from '../objects/types/user.ts';
import { isFailure, notFound } from '../services/find.ts';
import { failure } from '../shared/errors.ts';
import type { State } from '../state.ts';
import { setEncryption } from './encryption.ts';

/** Services depend on files and networks, and Docker's clients on the version of the settings, so these have their own commands. */
function findType(word: string): ObjectType | Failure {
  const type = typeNamed(word);
  if (!type) return failure('BAD_REQUEST', `this agent knows no objects of type '${word}': upgrade it`);
  const isPlain = type !== encryption && (type.format === undefined || type.format === 'document');
  return isPlain ? type : failure('BAD_REQUEST', `a ${word} has commands of its own: see \`shoal help\``);
}

export function putObject(state: State, command: Extract<Command, { command: 'putObject' }>): Failure | null {
  if (command.type === encryption.type) return setEncryption(state, command.name, command.value);
  const type = findType(command.type);
  const refusal = isFailure(type) ? type : put(state, type, command.name, command.value);
  if (!refusal && type === user)
    happened(state, {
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
  const type = findType(word);
  if (isFailure(type)) return type;
  if (remove(state, type, name)) return { removed: name };
  return notFound(word, name, new Set(list(state, type).map((held) => held.name)));
}
