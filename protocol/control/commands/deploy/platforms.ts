/** Stores the platforms of a command's images (rule N23). */

import { fits } from '../../../base/formats/platform.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { containerOptions } from '../../../model/services/options/index.ts';
import { MAX_IMAGES, PLATFORMS_GROUP, storedPlatforms } from '../../../model/services/platforms.ts';
import { isGlobal } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import type { PlatformFindings, WithImage } from '../../../views/queries/platforms.ts';
import { hostsFor, learntPlatforms, namesIn, pinnedImageOf } from '../../../views/queries/platforms.ts';

/** Stores the platforms of the service's image, and returns notes for the operator. */
export function storePlatforms(
  state: State,
  id: string,
  wanted: WithImage,
  findings: PlatformFindings | undefined,
): string[] {
  const { spec } = wanted;
  const image = pinnedImageOf(wanted);
  const stored = storedPlatforms(state.table, id);
  const before = stored.find((one) => one.image === image)?.platforms;
  const platforms = learntPlatforms(state, wanted, findings) ?? before;
  if (platforms === undefined || (platforms.length === 0 && before === undefined)) return [];
  const all = [{ image, platforms }, ...stored.filter((one) => one.image !== image)].slice(0, MAX_IMAGES);
  if (!sameValue(all, stored)) writeGroup(state, id, PLATFORMS_GROUP, all);
  if (!isGlobal(spec) || containerOptions(spec).platform !== undefined) return [];
  const unfit = hostsFor(state, spec).filter((host) => !fits(platforms, host));
  if (unfit.length === 0) return [];
  return [
    `${spec.Name} has no task on ${namesIn(unfit)}, since its image is only for ${platforms.join(', ')}`,
  ];
}
