/** Tells when a deploy replaces the content that an operator has given a config or secret by a command. */

import type { State } from '../../../base/state.ts';
import { fileUses } from '../../../model/files/uses.ts';
import type { StoredFileContent } from '../../../model/objects/files/content.ts';
import { newestFileVersion } from '../../../model/objects/files/versions.ts';
import type { ChangeStep } from '../../guards/change.ts';
import { fileKey, type PreparedFileVersions } from '../objects/new-files.ts';

/**
 * Returns the notes of each service, in the order of `steps`. Call this before the files of the deploy are
 * written.
 */
export function overwrittenByDeployNotes(
  { table }: State,
  files: readonly StoredFileContent[],
  ids: PreparedFileVersions['ids'],
  steps: readonly ChangeStep[],
): string[][] {
  const specs = steps.map(({ spec }) => spec);
  const replaced = files.filter((file) => {
    const held = newestFileVersion(table, file.kind, file.name);
    return held?.stack === null && held.id !== ids.get(fileKey(file));
  });
  const firstUser = (file: StoredFileContent) =>
    specs.find((spec) => fileUses(spec).some((use) => fileKey(use) === fileKey(file)));
  return specs.map((spec) =>
    replaced
      .filter((file) => firstUser(file) === spec)
      .map(
        ({ kind, name }) =>
          `${kind} ${name} was set manually, and this deploy replaces it with the content of the compose file`,
      ),
  );
}
