/** Finds a secret or config that an operator has set by a command, and that a deploy would overwrite. */

import { failure } from '../../base/failures/errors.ts';
import { fileUses } from '../../model/files/uses.ts';
import type { ChangeGuard } from './change.ts';

export const handSetFileGuard: ChangeGuard = (_, { services, files }) =>
  services
    .flatMap(({ spec }) => fileUses(spec))
    .filter(({ kind, name }) => files?.replacesManual(kind, name))
    .map(({ kind, name }) =>
      failure(
        'BAD_SPEC',
        `${kind} ${name} was set manually, and this deploy would replace it with the content of the compose file: put the new content into the file that the compose file names, or declare the ${kind} as \`external\``,
      ),
    );
