/** Says when a rollback brings back an earlier value of a secret. */

import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fileUses } from '../../model/files/uses.ts';
import { newestFileVersion } from '../../model/objects/files/versions.ts';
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
        `${spec.Name} gets back an earlier value of the secret ${name}: if that is no longer valid, run \`${shoalCommand('secret', 'set', name, 'FILE')}\``,
    );
}
