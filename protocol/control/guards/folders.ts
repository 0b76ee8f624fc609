/**
 * Finds shared folders that are wrongly named, and bind mounts whose data a new container would not get
 * (rules D25, D26).
 */

import { isWantedGeneration } from '../../auction/slots/rollout-rows.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { StaleBindMount } from '../../base/engine.ts';
import { READS_FOLDERS_LABEL, SHARED_FOLDERS_LABEL } from '../../base/formats/labels.ts';
import { hasTemplate } from '../../base/formats/templates.ts';
import type { HostId } from '../../base/identity.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostArgument, hostName } from '../../membership/verdict/view.ts';
import { readPathListLabel, readSharedFolders } from '../../model/services/shared-folders.ts';
import { bindMountPlansOf } from '../../model/volumes/folders.ts';
import { isVolumeOfSource } from '../../model/volumes/of-slot.ts';
import type { ChangeGuard } from './change.ts';
import { type Change, type ChangeStep, faultsPerService } from './change.ts';

export const bindFoldersGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, (step) => [
    sharingFault(step.spec),
    followingFault(step.spec),
    lossOf(state, change, step),
  ]);

/** The parts of a change that are known before its services are. */
export type OriginAndFacts = Pick<Change, 'origin' | 'facts'>;

/**
 * Lists the service's bind-mounted folders that were replaced, removed or unmounted under its containers.
 * Only the deploy of a file is checked: Docker's clients send a whole service just to scale it, and a restore
 * deploys what has run before.
 */
export function staleBindMountsOf(
  state: State,
  { origin, facts }: OriginAndFacts,
  { held, spec }: ChangeStep,
): (StaleBindMount & { host: HostId })[] {
  if (!held || origin !== 'file') return [];
  const counts = ({ claim, path, isWritten, change }: StaleBindMount): boolean => {
    const { slot, generation } = splitClaimId(claim);
    if (
      slotService(slot) !== held.id ||
      !bindMountPlansOf(spec).some((one) => isVolumeOfSource(one.path, path))
    )
      return false;
    // A container of an older version is being replaced anyway, so only its data matters.
    return isWantedGeneration(state, held, slot, generation) || (isWritten && change !== 'accepted');
  };
  return (facts?.volumes?.folders ?? []).flatMap(({ host, stale }) =>
    stale.filter(counts).map((one) => ({ ...one, host })),
  );
}

export const STALE_MOUNT_TEXTS = {
  replaced: 'was replaced',
  accepted: 'was replaced',
  gone: 'is gone',
  bare: 'is no longer mounted',
};

function sharingFault(spec: ServiceSpec): string | null {
  const shared = readSharedFolders(spec);
  if (!shared)
    return `write the label ${SHARED_FOLDERS_LABEL} as a list of paths, such as ["/srv/nas/uploads"]`;
  const filled = shared.find(hasTemplate);
  if (filled !== undefined)
    return `the path of the shared folder ${filled} contains a template: share its parent folder instead`;
  const unknown = shared.find((path) => !bindMountPlansOf(spec).some((folder) => folder.path === path));
  return unknown === undefined
    ? null
    : `the shared folder ${unknown} is not one of its bind-mounted data folders: remove it from ${SHARED_FOLDERS_LABEL}`;
}

function followingFault(spec: ServiceSpec): string | null {
  if (readPathListLabel(spec.Labels?.[READS_FOLDERS_LABEL])) return null;
  return `write the label ${READS_FOLDERS_LABEL} as a list of paths, such as ["/srv/shop/media"]`;
}

/** Returns why a new container might not get the data that the running one has written. */
function lossOf(state: State, source: OriginAndFacts, step: ChangeStep): string | null {
  const lost = staleBindMountsOf(state, source, step).filter(
    ({ isWritten, change }) => isWritten && change !== 'accepted',
  );
  const [first] = lost;
  if (!first) return null;
  const { path, host, change } = first;
  const isOnSeveral = change !== 'bare' && lost.some((one) => one.path === path && one.host !== host);
  const hostFlag = isOnSeveral ? [] : ['--host', hostArgument(state, host)];
  const accept = shoalCommand('volume', 'accept', path, ...hostFlag);
  const back =
    change === 'bare' ? 'mount its disk again' : `put the old one back, or copy it out with \`shoal cp\``;
  return `${path} on ${hostName(state, host)} ${STALE_MOUNT_TEXTS[change]}, and the task is still writing to the old one, which may have its data: ${back}. To continue with what is there now, run \`${accept}\``;
}
