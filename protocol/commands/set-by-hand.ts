/** Tells when a deploy replaces the content that an operator has given a config or secret by a command. */

import type { ServiceSpec } from '../contract/spec.ts';
import { usesOf } from '../files/uses.ts';
import type { Content } from '../objects/files/content.ts';
import { newestOf } from '../objects/files/versions.ts';
import type { State } from '../state.ts';
import { keyOf, type Prepared } from './new-files.ts';

/** Returns the notes of each service, in the order of `specs`. Call this before the files of the deploy are written. */
export function setByHandNotes(
  { table }: State,
  files: readonly Content[],
  ids: Prepared['ids'],
  specs: readonly ServiceSpec[],
): string[][] {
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
          `${kind} ${name} was set by hand, and this deploy replaces it with the content of the compose file`,
      ),
  );
}
