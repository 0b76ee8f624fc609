/** Tells when a deploy replaces the content that an operator has given a config or secret by a command. */

import type { State } from '../../../base/state.ts';
import { usesOf } from '../../../model/files/uses.ts';
import type { Content } from '../../../model/objects/files/content.ts';
import { newestOf } from '../../../model/objects/files/versions.ts';
import type { Step } from '../../guards/change.ts';
import { keyOf, type Prepared } from '../objects/new-files.ts';

/** Returns the notes of each service, in the order of `steps`. Call this before the files of the deploy are written. */
export function setByHandNotes(
  { table }: State,
  files: readonly Content[],
  ids: Prepared['ids'],
  steps: readonly Step[],
): string[][] {
  const specs = steps.map(({ spec }) => spec);
  const replaced = files.filter((file) => {
    const held = newestOf(table, file.kind, file.name);
    return held?.stack === null && held.id !== ids.get(keyOf(file));
  });
  const firstUser = (file: Content) =>
    specs.find((spec) => usesOf(spec).some((use) => keyOf(use) === keyOf(file)));
  return specs.map((spec) =>
    replaced
      .filter((file) => firstUser(file) === spec)
      .map(
        ({ kind, name }) =>
          `${kind} ${name} was set manually, and this deploy replaces it with the content of the compose file`,
      ),
  );
}
