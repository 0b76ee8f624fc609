/** Makes a deploy follow the folders that its bind mounts lead to now (rules D25, D26). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { MOUNT_POINTS_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { hasJobMode } from '../../../model/services/read.ts';
import { sharedMountPointOf, sharedFoldersOf } from '../../../model/services/shared-folders.ts';
import { withNewContainers } from '../../change/renewal.ts';
import type { ChangeStep } from '../../guards/change.ts';
import type { ChangeContext } from '../../guards/folders.ts';
import { staleFoldersOf } from '../../guards/folders.ts';
import { isFolderReplaced, hostMountsAt } from '../../notes/folders.ts';

/** Adds the mount points of shared folders to a specification, and replaces containers whose folder was replaced. */
export function withCurrentFolders(state: State, source: ChangeContext, step: ChangeStep): ServiceSpec {
  const spec = source.origin === 'restore' ? step.spec : withMountPoints(source, step);
  const { held } = step;
  // The next run of a job gets the new folder anyway.
  if (!held || hasJobMode(spec) || !staleFoldersOf(state, source, step).some(isFolderReplaced)) return spec;
  return withNewContainers(state, held, spec);
}

/** Records the deepest mount point that any deploy has seen, since the file server may be unmounted just now. */
function withMountPoints(source: ChangeContext, { held, spec }: ChangeStep): ServiceSpec {
  const points = sharedFoldersOf(spec).flatMap((path) => {
    const seen = [
      sharedMountPointOf(held?.spec ?? {}, path),
      ...hostMountsAt(source, path)
        .map(({ point }) => point)
        .sort(),
    ];
    const deepest = seen.reduce((a, b) => (b.length > a.length ? b : a));
    return deepest === '/' ? [] : [[path, deepest]];
  });
  const { [MOUNT_POINTS_LABEL]: given, ...Labels } = spec.Labels ?? {};
  if (points.length === 0) return given === undefined ? spec : { ...spec, Labels };
  return { ...spec, Labels: { ...Labels, [MOUNT_POINTS_LABEL]: JSON.stringify(Object.fromEntries(points)) } };
}
