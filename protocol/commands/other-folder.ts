/**
 * Refuses a deploy that would give a service a new bind mount in place of the folder with its data (rule D6).
 * This happens when `./data` is deployed from a checkout at another path.
 */
import { type Failure, failure } from '../contract/errors.ts';
import type { Command } from '../input.ts';
import { hostName } from '../membership/view.ts';
import { isGlobal } from '../services/read.ts';
import type { State } from '../state.ts';
import { homeOf, isCreated } from '../volumes/home.ts';
import { foldersWrittenBy } from '../volumes/of-slot.ts';
import { specsAfter } from '../volumes/search.ts';
import { serviceNamed } from './pin.ts';

export function refuseOtherFolder(state: State, command: Command): Failure | null {
  // Do not check a restore: its services have run before.
  if (command.command !== 'deploy' || command.exact) return null;
  for (const spec of specsAfter(state, command)) {
    const held = serviceNamed(state, spec.Name);
    if (!held || isGlobal(spec)) continue;
    const before = new Map(foldersWrittenBy(held.spec).map(({ Target, Source }) => [Target, Source]));
    for (const { Target, Source } of foldersWrittenBy(spec)) {
      const old = before.get(Target);
      if (old === undefined || old === Source || !isCreated(state, old) || isCreated(state, Source)) continue;
      const home = homeOf(state, old);
      const found = command.volumes?.found[Source] ?? [];
      // The operator has moved or copied the folder on its host, and no other host has a folder at the new
      // path.
      if (home === null || (found.length === 1 && found[0] === home)) continue;
      const host = hostName(state, home);
      return failure(
        'BAD_SPEC',
        `service ${spec.Name}: its data is in ${old} on ${host}. Write that path, or copy the folder and run \`shoal volume use ${Source} ${host}\``,
      );
    }
  }
  return null;
}
