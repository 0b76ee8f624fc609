/** Says when tasks keep or get back the content that a secret or config had before. */

import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { type FileUse, fileUses } from '../../model/files/uses.ts';
import { newestFileVersion } from '../../model/objects/files/versions.ts';
import { hasFailedUpdate } from '../../views/queries/update-outcome.ts';
import type { ChangeStep } from '../guards/change.ts';

export function earlierSecretNotes({ table }: State, { held, spec }: ChangeStep): string[] {
  const present = fileUses(held?.spec ?? spec).map(({ id }) => id);
  return fileUses(spec)
    .filter(
      ({ kind, name, id }) =>
        kind === 'secret' && !present.includes(id) && newestFileVersion(table, kind, name)?.id !== id,
    )
    .map(
      ({ name }) =>
        `${spec.Name} gets back an earlier value of the secret ${name}: if that is no longer valid, run \`shoal secret set ${name} FILE\``,
    );
}

export function retriedUpdateNotes(state: State, { held }: ChangeStep): string[] {
  if (!held || !hasFailedUpdate(state, held)) return [];
  return [
    `the failed update of ${held.name} is tried again, and its old tasks keep the earlier content: to change that, run \`shoal rollback ${held.name}\` and repeat this command`,
  ];
}

/**
 * A shared secret cannot have two values, so old tasks lose access as soon as another service has the new
 * one.
 */
export function splitSecretNotes(before: State, after: State, id: string): string[] {
  const secretsOf = (state: State, service: string): FileUse[] => {
    const spec = state.services.get(service)?.spec;
    return spec ? fileUses(spec).filter(({ kind }) => kind === 'secret') : [];
  };
  return secretsOf(after, id)
    .filter((use) => secretsOf(before, id).some((old) => old.name === use.name && old.id !== use.id))
    .flatMap(({ name }) => {
      const users = [...after.services.values()].filter((one) =>
        secretsOf(after, one.id).some((use) => use.name === name),
      );
      const names = users.map((one) => one.name).sort();
      if (users.length < 2 || after.services.get(id)?.name !== names[0]) return [];
      return `${shortList(names, 5)} share the secret ${name}, which changes: if an update fails, they have different values until you roll back the stack`;
    });
}
