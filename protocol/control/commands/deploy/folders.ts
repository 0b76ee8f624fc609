/** Makes a deploy follow the folders that its bind mounts lead to now (rules D25, D26). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { MOUNT_POINTS_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { isJob } from '../../../model/services/read.ts';
import { mountPointOf, sharedFoldersOf } from '../../../model/services/shared-folders.ts';
import { renewed } from '../../change/renewal.ts';
import type { Step } from '../../guards/change.ts';
import type { Source } from '../../guards/folders.ts';
import { staleOf } from '../../guards/folders.ts';
import { isRenewed, mountsOf } from '../../notes/folders.ts';

/** Adds the mount points of shared folders to a specification, and replaces containers whose folder was replaced. */
export function withFolders(state: State, source: Source, step: Step): ServiceSpec {
  const spec = source.origin === 'restore' ? step.spec : withMountPoints(source, step);
  const { held } = step;
  // The next run of a job gets the new folder anyway.
  if (!held || isJob(spec) || !staleOf(state, source, step).some(isRenewed)) return spec;
  return renewed(state, held, spec);
}

/** Records the deepest mount point that any deploy has seen, since the file server may be unmounted just now. */
function withMountPoints(source: Source, { held, spec }: Step): ServiceSpec {
  const points = sharedFoldersOf(spec).flatMap((path) => {
    const seen = [
      mountPointOf(held?.spec ?? {}, path),
      ...mountsOf(source, path)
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
