/** Recognizes jobs that apply migrations from a bind mount, where no specification shows that there are new ones. */

import { isAwaitedJob } from '../../../auction/placement/former-runs.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { OF_MIGRATIONS, OF_RESETS } from '../../../base/formats/word-lists.ts';
import type { State } from '../../../base/state.ts';
import { type Service, shortName } from '../../../model/services/read.ts';
import { foldersOf } from '../../../model/volumes/folders.ts';

/** `checkout`: the bind mounts in the project's folder, each with its path as the compose file has it. */
export function migrationKind(
  state: State,
  held: Service,
  spec: ServiceSpec,
  checkout: Readonly<Record<string, string>> = {},
): 'repeatable' | 'resetting' | null {
  const written = foldersOf(spec).flatMap(({ path }) => checkout[path] ?? []);
  if (written.length === 0 || !isAwaitedJob(state, held)) return null;
  const { Image, Command, Args } = spec.TaskTemplate.ContainerSpec;
  const action = [shortName(held), Command, Args].join(' ');
  const program = Image.replace(/^.*\/|[:@].*$/g, '');
  // A job that only seeds may share its image and mounts with the migration.
  if (OF_RESETS.test(action)) return OF_MIGRATIONS.test(action) ? 'resetting' : null;
  return OF_MIGRATIONS.test([action, program, ...written].join(' ')) ? 'repeatable' : null;
}
