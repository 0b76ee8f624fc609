/**
 * Refuses a deploy that would give a service a new bind mount or volume in place of the one with its data (rules D6, D20).
 * This happens when `./data` is deployed from a checkout at another path, or when the key of a volume is renamed.
 */
import type { Failure } from '../contract/errors.ts';
import { homeOf, isCreated } from '../data/volumes/home.ts';
import { sourcesByTarget, sourcesOf } from '../data/volumes/of-slot.ts';
import { filledHosts, specsAfter } from '../data/volumes/search.ts';
import type { Command } from '../input.ts';
import { hostName } from '../membership/view.ts';
import { isGlobal } from '../services/read.ts';
import { failure } from '../shared/errors.ts';
import { isFolder } from '../shared/folder.ts';
import type { State } from '../state.ts';
import { howToKeep } from './empty-start.ts';
import { serviceNamed } from './pin.ts';

export function refuseOtherFolder(state: State, command: Command): Failure | null {
  // Do not check a restore: its services have run before.
  if (command.command !== 'deploy' || command.exact) return null;
  const { volumes = { found: {}, silent: [] }, edit } = command;
  for (const spec of specsAfter(state, command)) {
    const held = serviceNamed(state, spec.Name);
    if (!held || isGlobal(spec)) continue;
    const before = sourcesByTarget(held.spec);
    for (const [target, source] of sourcesByTarget(spec)) {
      const old = before.get(target);
      if (old === undefined || old === source || !isCreated(state, old) || isCreated(state, source)) continue;
      const home = homeOf(state, old);
      if (home === null) continue;
      const host = hostName(state, home);
      const filled = filledHosts(volumes, source);
      const refuse = (how: string): Failure =>
        failure('BAD_SPEC', `service ${spec.Name}: its data is in ${old} on ${host}${how}`);
      if (isFolder(old) && isFolder(source)) {
        // The operator has moved or copied the folder on its host, and no other host has files at the new path.
        if (filled.length === 1 && filled[0] === home) continue;
        return refuse(`. Write that path, or copy the folder and run \`shoal volume use ${source} ${host}\``);
      }
      // A Docker client names the mounts to swap, and an operator has made a volume that exists. Both get a note instead.
      const isMeant = edit || (isFolder(source) ? filled : volumes.found[source])?.length !== 0;
      if (isMeant || sourcesOf(spec).includes(old)) continue;
      return refuse(
        `, and ${source} would start empty: ${howToKeep(old)}, or run \`shoal rm ${spec.Name}\` first to begin empty`,
      );
    }
  }
  return null;
}
