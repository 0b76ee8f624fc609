/** Counts the copies of a volume that no task uses, and says whether each can be deleted. */
import type { VolumeCopy, VolumeInfo } from '../contract/volume-info.ts';
import { shoalCommand } from '../text/shell-word.ts';

/** True for set-aside data that no service mounts, which a short list only counts. */
export const isListedUnderOriginal = ({ aside, services }: VolumeInfo, all: readonly VolumeInfo[]): boolean =>
  services.length === 0 && all.some(({ name }) => name === aside?.of);

/** Standbys do not count. */
export function otherCopyCount(
  { name, copies, partialMoves = [] }: VolumeInfo,
  all: readonly VolumeInfo[],
): number {
  const asides = all.filter((one) => one.aside?.of === name && isListedUnderOriginal(one, all));
  return copies.filter(({ isUsed }) => !isUsed).length + partialMoves.length + asides.length;
}

/** Null for a copy that tasks use, or would use. */
export function describeDeletion(
  { name, aside, services, copies }: VolumeInfo,
  copy: VolumeCopy,
): string | null {
  const isAside = aside !== undefined && services.length === 0;
  if (copy.isUsed && !isAside) return null;
  if (copy.state !== 'alive')
    return `It cannot be deleted while its host is ${copy.state === 'left' ? 'out of the mesh' : 'away'}`;
  const isSpare = copies.some(({ isUsed, state, isMissing }) => isUsed && state === 'alive' && !isMissing);
  if (!isAside && !isSpare) return 'Keep it, since the copy in use is out of reach';
  const command = `\`${shoalCommand('volume', 'rm', name, ...(isAside ? [] : ['--host', copy.host]))}\``;
  return isAside || copy.hasLostWrites || copy.mayHaveOwnWrites
    ? `Delete it with ${command} only if you can spare writes that no other copy has`
    : `You can delete it with ${command}`;
}
