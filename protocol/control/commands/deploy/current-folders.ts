/** Makes a deploy follow the folders that its bind mounts lead to now (rules D25, D26). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { SHARED_MOUNT_POINTS_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { hasJobMode } from '../../../model/services/read.ts';
import { sharedFoldersOf, sharedMountPointOf } from '../../../model/services/shared-folders.ts';
import { withNewContainers } from '../../change/renewal.ts';
import type { ChangeStep } from '../../guards/change.ts';
import type { OriginAndFacts } from '../../guards/folders.ts';
import { staleBindMountsOf } from '../../guards/folders.ts';
import { isFolderReplaced, reportedMountsAt } from '../../notes/folders.ts';

/**
 * Adds the mount points of shared folders to a specification, and replaces containers whose folder was
 * replaced.
 */
export function withCurrentFolders(state: State, source: OriginAndFacts, step: ChangeStep): ServiceSpec {
  const spec = source.origin === 'restore' ? step.spec : withMountPoints(source, step);
  const { held } = step;
  // The next run of a job gets the new folder anyway.
  if (!held || hasJobMode(spec) || !staleBindMountsOf(state, source, step).some(isFolderReplaced))
    return spec;
  return withNewContainers(state, held, spec);
}

/**
 * Records the deepest mount point that any deploy has seen, since the file server may be unmounted just now.
 */
function withMountPoints(source: OriginAndFacts, { held, spec }: ChangeStep): ServiceSpec {
  const points = sharedFoldersOf(spec).flatMap((path) => {
    const seen = [
      sharedMountPointOf(held?.spec ?? {}, path),
      ...reportedMountsAt(source, path)
        .map(({ point }) => point)
        .sort(),
    ];
    const deepest = seen.reduce((a, b) => (b.length > a.length ? b : a));
    return deepest === '/' ? [] : [[path, deepest]];
  });
  const { [SHARED_MOUNT_POINTS_LABEL]: given, ...Labels } = spec.Labels ?? {};
  if (points.length === 0) return given === undefined ? spec : { ...spec, Labels };
  return {
    ...spec,
    Labels: { ...Labels, [SHARED_MOUNT_POINTS_LABEL]: JSON.stringify(Object.fromEntries(points)) },
  };
}
