/**
 * Finds a change that would give a service a new bind mount or volume in place of the one with its data (rules D6, D20).
 * This happens when `./data` is deployed from a checkout at another path, or when the key of a volume is renamed.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isFolder } from '../../base/formats/folder.ts';
import { ONE_OFF_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { isGlobal } from '../../model/services/read.ts';
import { homeOf, isCreated } from '../../model/volumes/home.ts';
import { sourcesByTarget, sourcesOf } from '../../model/volumes/of-slot.ts';
import { filledHosts } from '../../model/volumes/search.ts';
import type { Change, Guard } from './change.ts';
import { faultsOfEach } from './change.ts';

export const otherFolder: Guard = (state, change) =>
  faultsOfEach(change, ({ held: own, spec }) => {
    // A one-off command would create the empty volume, and the next deploy would then accept it.
    const held = own ?? serviceNamed(state, spec.Labels?.[ONE_OFF_LABEL] ?? '');
    if (!held || isGlobal(spec)) return null;
    const before = sourcesByTarget(held.spec);
    return [...sourcesByTarget(spec)].map(([target, source]) => {
      const old = before.get(target);
      const isSwapped =
        old !== undefined && old !== source && isCreated(state, old) && !isCreated(state, source);
      return isSwapped ? swapFault(state, change, { ...spec, Name: held.name }, old, source) : null;
    });
  });

/** `old` has the data, and `source` is new. */
function swapFault(
  state: State,
  change: Change,
  spec: ServiceSpec,
  old: string,
  source: string,
): string | null {
  const home = homeOf(state, old);
  if (home === null) return null;
  const volumes = change.findings?.volumes ?? { found: {}, silent: [] };
  const host = hostName(state, home);
  const filled = filledHosts(volumes, source);
  const where = `its data is in ${old} on ${host}`;
  if (isFolder(old) && isFolder(source)) {
    // The operator has moved or copied the folder on its host, and no other host has files at the new path.
    if (filled.length === 1 && filled[0] === home) return null;
    return `${where}. Use that path, or copy the folder and run \`shoal volume use ${source} ${host}\``;
  }
  // A Docker client names the mounts to swap, and an operator has made a volume that exists. Both get a note instead.
  const holders = isFolder(source) ? filled : volumes.found[source];
  const isMeant = change.origin === 'docker' || holders?.length !== 0;
  if (isMeant || sourcesOf(spec).includes(old)) return null;
  return `${where}, and ${source} would start empty: ${howToKeep(old)}, or run \`shoal service rm ${spec.Name}\` first to start empty`;
}

/** Tells how a compose file mounts existing data. */
export const howToKeep = (volume: string): string =>
  isFolder(volume)
    ? `mount ${volume} to keep the data`
    : `set \`name: ${volume}\` on the volume to keep the data`;
