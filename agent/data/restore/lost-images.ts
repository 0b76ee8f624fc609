/** Finds the images that went with a lost host, which may have had the only copy of a build. */

import { digestOf } from '../../../protocol/base/formats/image-name.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { stackServices } from '../../../protocol/model/services/find.ts';
import { hasBuiltImage } from '../../../protocol/model/services/options/built.ts';
import { backupPlans } from '../../../protocol/views/backups/plans.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { answeredOnly } from '../../between/calls/ask-hosts.ts';
import { platformsCall } from '../../features/images/call-platforms.ts';
import { isFromRegistry } from '../../features/images/platforms.ts';
import { readSavedStack } from './definition.ts';
import { findStackBackup } from './find.ts';
import type { StackBackup } from './steps.ts';
import type { RestoreContext } from './write.ts';

export type LostImagesContext = RestoreContext & Parameters<typeof platformsCall.ask>[0];

const ASK_MS = 10_000;
/** The failovers of a recovery wait for this too. */
const READ_MS = 20_000;

/** Hosts fetch a built image from each other. Any other one must be on the hosts that get the volumes. */
async function missingImages(member: LostImagesContext, stack: string, targets: HostId[]): Promise<string[]> {
  const specs = member.loop.read((state) => stackServices(state, stack)).map(({ spec }) => spec);
  const built = specs.filter(hasBuiltImage).map((spec) => spec.TaskTemplate.ContainerSpec.Image);
  const used = new Set(specs.map((spec) => spec.TaskTemplate.ContainerSpec.Image));
  const images = [...used].filter((image) => built.includes(image) || digestOf(image) === null);
  if (images.length === 0) return [];
  const asked = await platformsCall.ask(member, [...member.loop.read(liveHosts)], ASK_MS, { images });
  const all = answeredOnly(asked).flatMap(({ host, answer }) =>
    answer.copies.map((copy) => ({ ...copy, host })),
  );
  return images.filter((image) => {
    const copies = all.filter((copy) => copy.image === image);
    if (copies.length === 0) return true;
    if (built.includes(image) || copies.some(isFromRegistry)) return false;
    return targets.some((target) => copies.every(({ host }) => host !== target));
  });
}

/**
 * Returns the stack's latest backup with only the missing images, or a note if it cannot be read. `targets`:
 * the hosts that get its volumes.
 */
export async function findLostImages(
  member: LostImagesContext,
  stack: string,
  targets: HostId[],
): Promise<{ backup?: StackBackup; note?: string }> {
  const plans = member.loop.read(backupPlans);
  if (!plans.some(({ kind, name }) => kind === 'stack' && name === stack)) return {};
  const missing = await missingImages(member, stack, targets);
  if (missing.length === 0) return {};
  const late = AbortSignal.timeout(READ_MS);
  try {
    const found = await findStackBackup(member, stack, {}, late);
    const images = found.manifest.images.filter(({ image }) => missing.includes(image));
    if (images.length === 0) return {};
    const manifest = { ...found.manifest, images };
    return { backup: { ...found, manifest, definition: readSavedStack(manifest) } };
  } catch (error) {
    if (error instanceof ApiError && error.failure.kind === 'no-backup') return {};
    const why = late.aborted ? 'the repository does not answer' : firstLineOf(error);
    return {
      note: `if no registry has ${missing.join(', ')}, repeat this command once the backups can be read: ${why}`,
    };
  }
}
