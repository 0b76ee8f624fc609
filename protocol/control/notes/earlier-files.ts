/** Says when tasks keep or get back the content that a secret or config had before. */

import type { State } from '../../base/state.ts';
import { usesOf } from '../../model/files/uses.ts';
import { newestOf } from '../../model/objects/files/versions.ts';
import { hasFailedUpdate } from '../../views/queries/update-outcome.ts';
import type { Step } from '../guards/change.ts';

export function earlierSecretNotes({ table }: State, { held, spec }: Step): string[] {
  const present = usesOf(held?.spec ?? spec).map(({ id }) => id);
  return usesOf(spec)
    .filter(
      ({ kind, name, id }) =>
        kind === 'secret' && !present.includes(id) && newestOf(table, kind, name)?.id !== id,
    )
    .map(
      ({ name }) =>
        `${spec.Name} gets back an earlier value of the secret ${name}: if that is no longer valid, run \`shoal secret set ${name} FILE\``,
    );
}

export function failedUpdateNotes(state: State, { held }: Step): string[] {
  if (!held || !hasFailedUpdate(state, held)) return [];
  return [
    `the failed update of ${held.name} is tried again, and its old tasks keep the earlier content: to change that, run \`shoal rollback ${held.name}\` and repeat this command`,
  ];
}
