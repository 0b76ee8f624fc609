/** Shows releases as people see them: as numbered versions, which a restart or a copy does not add to. */

import { BUILD_CHECKSUM_LABEL } from '../../../base/formats/service-labels.ts';
import { IMAGE_LABEL } from '../../../base/formats/spec.ts';
import { labelGroup } from '../../../rows/records/label.ts';
import type { ContainerSetup } from '../changes.ts';
import { changedKeys } from '../compare.ts';
import type { Release } from './record.ts';
import { hasBegun } from './record.ts';
import { isOnlyForceUpdate } from './setup.ts';

/** These labels only describe the image. */
const OF_IMAGE = [IMAGE_LABEL, BUILD_CHECKSUM_LABEL].map(labelGroup);

type Content = ContainerSetup & Pick<Release, 'settings'>;

export const isSameVersion = (a: Content, b: Content): boolean =>
  isOnlyForceUpdate(a, b) &&
  (!a.settings ||
    !b.settings ||
    changedKeys(a.settings, b.settings).every(({ key }) => OF_IMAGE.includes(key)));

/**
 * Lists the versions, oldest first. Each has the author of its first release, and the content of its last.
 */
export function versionsOf(releases: readonly Release[]): Release[] {
  return [...Map.groupBy(releases.filter(hasBegun), ({ number }) => number).values()].map((same) => {
    const { at, by, byHost, deploy, undo, verdict } = same[0]!;
    const worked = same.find((one) => one.mustRun && one.verdict?.state === 'worked')?.verdict;
    const generations = [...new Set(same.flatMap((one) => one.generations))];
    return { ...same.at(-1)!, at, by, byHost, deploy, undo, verdict: worked ?? verdict, generations };
  });
}
