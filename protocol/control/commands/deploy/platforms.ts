/** Stores the platforms of a command's images (rule N23). */

import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { MAX_PLATFORM_IMAGES, PLATFORMS_GROUP, storedPlatforms } from '../../../model/services/platforms.ts';
import { writeGroup } from '../../../model/services/write.ts';
import type { ImageChange, PlatformFindings } from '../../../views/queries/platforms.ts';
import { discoveredPlatforms, pinnedImageOf } from '../../../views/queries/platforms.ts';

export function storePlatforms(
  state: State,
  id: string,
  wanted: ImageChange,
  findings: PlatformFindings | undefined,
): void {
  const image = pinnedImageOf(wanted);
  const stored = storedPlatforms(state.table, id);
  const before = stored.find((one) => one.image === image)?.platforms;
  const platforms = discoveredPlatforms(state, wanted, findings) ?? before;
  if (platforms === undefined || (platforms.length === 0 && before === undefined)) return;
  const all = [{ image, platforms }, ...stored.filter((one) => one.image !== image)].slice(
    0,
    MAX_PLATFORM_IMAGES,
  );
  if (!sameValue(all, stored)) writeGroup(state, id, PLATFORMS_GROUP, all);
}
