/** Finds a secret that would lose its value, as when a CI system fills in a missing one with nothing. */

import { failure } from '../../base/failures/errors.ts';
import { fileUses } from '../../model/files/uses.ts';
import { readFileContent } from '../../model/objects/files/content.ts';
import { fileVersionsOf } from '../../model/objects/files/versions.ts';
import type { ChangeGuard } from './change.ts';

const LINE_ENDS = [0x0a, 0x0d];

/** `echo "$MISSING" > file` writes a line end. */
const isEmpty = (bytes: Uint8Array): boolean => bytes.every((byte) => LINE_ENDS.includes(byte));

export const emptiedSecretGuard: ChangeGuard = (state, { services, files }) => {
  const used = services.flatMap(({ held }) => (held ? fileUses(held.spec) : [])).map(({ id }) => id);
  return (files?.contents ?? []).flatMap(({ kind, name, bytes }) => {
    if (kind !== 'secret' || !isEmpty(bytes)) return [];
    // After an undone deploy, the services do not have the newest version.
    const hasValue = fileVersionsOf(state.table, kind, name)
      .filter(({ id }, at) => at === 0 || used.includes(id))
      .map(({ id }) => readFileContent(state, id))
      .some((content) => !content || !isEmpty(content.bytes));
    if (!hasValue) return [];
    return failure(
      'BAD_SPEC',
      `secret ${name} would lose its value, since its variable or file is empty here`,
    );
  });
};
