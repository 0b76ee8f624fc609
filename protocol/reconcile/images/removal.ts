/** Decides which images a host removes (rule N22). */
import type { Tunables } from '../../base/config.ts';
import type { ImageInfo } from '../../base/contract/images.ts';
import { familiarImageName, imageRepository, isDeployBuildName } from '../../base/formats/image-name.ts';
import { type DiskSpace, fullestDisk } from '../../base/load.ts';
import type { Millis } from '../../base/time.ts';
import type { ImageNeed } from './needs.ts';

/** An image stays this long after its last need, so that `rm` and a new deploy do not fetch it again. */
const GRACE_MS: Millis = 5 * 60_000;
/** A deploy sends all its images before it writes the services, and may build for a long time in between. */
export const DEPLOY_IMAGE_HOLD_MS: Millis = 60 * 60_000;

/** A host's note of an image that shoal has pulled or built. Times are by the wall clock. */
export interface ManagedImage {
  id: string;
  origin: 'pulled' | 'built';
  /** the names that shoal gave it */
  names: string[];
  /** ids of the services that needed it last */
  services: string[];
  /** null: a version needs it */
  unneededSince: Millis | null;
  /** the image stays until this time, since a deploy is about to use it; 0: no deploy is */
  heldUntil: Millis;
}

/** An image as the engine shows it. */
export interface EngineImage {
  id: string;
  names: string[];
  bytes: number;
  /** a container has it, whether it runs or not */
  hasContainer: boolean;
}

/**
 * Brings the note up to date with the image's needs. `isLost` is true for a service whose rows this host
 * lacks.
 */
export function withImageNeeds(
  note: ManagedImage,
  needs: readonly ImageNeed[],
  wall: Millis,
  isLost: (service: string) => boolean,
): ManagedImage {
  const services = [...note.services.filter(isLost), ...needs.flatMap(({ service }) => service ?? [])];
  return {
    ...note,
    services: [...new Set(services)].sort(),
    unneededSince: services.length > 0 || needs.length > 0 ? null : (note.unneededSince ?? wall),
    heldUntil: needs.some(({ version }) => version === 'current') ? 0 : note.heldUntil,
  };
}

/**
 * True if shoal gave the image this name. The engine adds digests by itself at a pull or push, so a digest
 * counts as a user's only in another repository.
 */
const isOwnName = ({ names }: ManagedImage, name: string): boolean =>
  name.includes('@')
    ? names.some((own) => imageRepository(own) === imageRepository(name))
    : names.some((own) => own === familiarImageName(name) || isDeployBuildName(own, familiarImageName(name)));

export function imageUseOf(
  { names, hasContainer }: Pick<EngineImage, 'names' | 'hasContainer'>,
  note: ManagedImage | undefined,
  needs: readonly ImageNeed[],
  wall: Millis,
): ImageInfo['use'] {
  if (needs.some(({ version }) => version === 'current')) return 'current';
  if (hasContainer) return 'container';
  if (note && wall < note.heldUntil) return 'deploying';
  if (needs.length > 0) return 'history';
  return note && names.every((name) => isOwnName(note, name)) ? 'unused' : 'tagged';
}

type Pressure = 'none' | 'tight' | 'full';

/**
 * A fifth of a large disk is plenty, so a tight disk also has less than this many times `diskSpareBytes`
 * left.
 */
const TIGHT_SPARES = 4;

export function diskPressureOf(disks: readonly DiskSpace[], tunables: Tunables): Pressure {
  if (fullestDisk(disks, tunables)?.isFull) return 'full';
  const short = disks.filter(({ freeBytes }) => freeBytes < TIGHT_SPARES * tunables.diskSpareBytes);
  return (fullestDisk(short, tunables)?.usedMille ?? 0) >= tunables.diskTightMille ? 'tight' : 'none';
}

export interface ImagePruneContext {
  wall: Millis;
  pressure: Pressure;
  /** an operator has called `shoal image prune` */
  isAsked: boolean;
}

export function mayRemoveImage(
  image: Pick<EngineImage, 'names' | 'hasContainer'>,
  note: ManagedImage,
  needs: readonly ImageNeed[],
  { wall, pressure, isAsked }: ImagePruneContext,
): boolean {
  if (imageUseOf(image, note, [], wall) !== 'unused') return false;
  if (needs.length > 0) {
    // A registry can send its image again, but a built image is gone for good.
    const isSpare = ({ version, builtId }: ImageNeed): boolean =>
      version === 'older' && (builtId === null || pressure === 'full');
    return pressure !== 'none' && needs.every(isSpare);
  }
  if (isAsked) return true;
  return note.unneededSince !== null && (pressure !== 'none' || wall - note.unneededSince >= GRACE_MS);
}
