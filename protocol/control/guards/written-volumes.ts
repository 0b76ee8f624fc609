/** Finds the changes that have no safe way to treat a written anonymous volume (rule D18). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { specImage } from '../../model/services/image.ts';
import { isAnonymousMount } from '../../model/services/options/mounts.ts';
import type { AnonymousVolumeRecord } from '../../model/volumes/anonymous.ts';
import { declaredAsData, mountAt, writtenAnonymousVolumes } from '../../model/volumes/anonymous-data.ts';
import { isSameImage, mayHoldOldCode } from '../../model/volumes/inherited.ts';
import { asksToStartFirst, cannotRunSideBySide } from '../../model/volumes/replacement.ts';
import { type ChangeGuard, type ChangeStep, faultsPerService } from './change.ts';

/** Lists the written volumes of the containers that a step replaces. */
function writtenBefore(state: State, { held, spec }: ChangeStep): AnonymousVolumeRecord[] {
  if (!held || sameValue(held.spec.TaskTemplate, spec.TaskTemplate)) return [];
  return writtenAnonymousVolumes(state, held);
}

function isUndecided(spec: ServiceSpec, { path }: AnonymousVolumeRecord): boolean {
  const mount = mountAt(spec, path);
  return mount === undefined || (isAnonymousMount(mount) && declaredAsData(mount) === undefined);
}

/** An image's `VOLUME` has no line in the file, so the advice has the whole mount. */
const advice = (path: string, ifKept: string): string =>
  `add \`{type: volume, target: ${path}, x-shoal: {data: true}}\` to its volumes to keep these files${ifKept}, or write \`data: false\` there for a new volume at each update`;

/** Docker's stack files cannot label a mount, so there any mount decides. */
const dockerAdvice = ({ path, volume }: AnonymousVolumeRecord): string =>
  `to keep these files in place of the new image's, mount the external volume ${volume} there, as with \`--mount-add type=volume,source=${volume},target=${path}\`. For a new volume with each image, add a mount without a source`;

export const seededVolumeGuard: ChangeGuard = (state, change) =>
  change.renewsAnonymous || change.isRollback
    ? []
    : faultsPerService(change, (step) => {
        const { held, spec } = step;
        if (!held || isSameImage(specImage(held.spec), specImage(spec))) return null;
        const isDocker = change.origin === 'docker';
        return writtenBefore(state, step)
          .filter((one) => (isDocker ? !mountAt(spec, one.path) : isUndecided(spec, one)))
          .filter((one) => mayHoldOldCode(spec, one))
          .map(
            (one) =>
              `its tasks have written to ${one.path}, where the old image has files too: ${isDocker ? dockerAdvice(one) : advice(one.path, " in place of the new image's")}`,
          );
      });

export const startFirstVolumeGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, (step) => {
    const { held, spec } = step;
    if (!held || change.renewsAnonymous || !asksToStartFirst({ ...held, spec }) || cannotRunSideBySide(step))
      return null;
    return writtenBefore(state, step)
      .filter((one) => isUndecided(spec, one))
      .map(
        ({ path }) =>
          `\`order: start-first\` would start a task without what the old one has written to ${path}: ${advice(path, ' and stop the old task first')}`,
      );
  });

/** Like `lostMountGuard`. A tmpfs and `data: false` say that the files are not wanted. */
export const hiddenAnonymousVolumeGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, (step) =>
    writtenBefore(state, step).map(({ path, volume }) => {
      const mount = mountAt(step.spec, path);
      const fate = `They stay in the anonymous volume ${volume}`;
      if (mount && mount.Type !== 'tmpfs' && mount.Source && mount.Source !== volume)
        return `it would mount ${mount.Source} over the files that its tasks have written to ${path}. ${fate}`;
      const isDropped = !mount && step.held && mountAt(step.held.spec, path);
      return isDropped
        ? `it would no longer find the files in ${path}, unless its image declares that volume. ${fate}`
        : null;
    }),
  );
