/** Finds the changes that have no safe way to treat a written anonymous volume (rule D18). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { specImage } from '../../model/services/image.ts';
import { isAnonymousMount } from '../../model/services/options/mounts.ts';
import type { Service } from '../../model/services/read.ts';
import type { AnonymousVolumeRecord } from '../../model/volumes/anonymous.ts';
import { declaredAsData, mountAt, writtenAnonymousVolumes } from '../../model/volumes/anonymous-data.ts';
import { isSameImage, mayHoldOldCode } from '../../model/volumes/inherited.ts';
import { asksToStartFirst, cannotRunSideBySide } from '../../model/volumes/replacement.ts';
import { type Change, type ChangeGuard, type ChangeStep, faultsPerService } from './change.ts';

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

/** Swarm gives each task new anonymous volumes, so a pipeline that is written for it counts on none. */
const isOnlyOfDocker = ({ origin }: Change, { releases }: Service): boolean =>
  origin === 'docker' && releases.every(({ deploy }) => deploy?.kind !== 'file');

export const seededVolumeGuard: ChangeGuard = (state, change) =>
  change.renewsAnonymous || change.isRollback
    ? []
    : faultsPerService(change, (step) => {
        const { held, spec } = step;
        if (!held || isSameImage(specImage(held.spec), specImage(spec))) return null;
        if (isOnlyOfDocker(change, held)) return null;
        const how = change.origin === 'docker' ? ', and deploy that file with `shoal deploy`' : '';
        return writtenBefore(state, step)
          .filter((one) => isUndecided(spec, one) && mayHoldOldCode(spec, one))
          .map(
            ({ path }) =>
              `its tasks have written to ${path}, where the old image has files too: ${advice(path, " in place of the new image's")}${how}`,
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
