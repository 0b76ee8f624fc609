/** Distinguishes a folder that all hosts share from the local folder under its mount point (rule D26). */
import { realpathSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isNetworkFileSystem } from '../../../protocol/base/formats/folder.ts';
import { mountContaining, readFstabMounts } from '../../base/system/mounts.ts';

/**
 * True if the shared folder is mounted. `point` is its mount point on other hosts, or `/` if they have none.
 */
export function isShareMounted(path: string, point: string): boolean {
  const real = tryOr(null, () => realpathSync(path));
  if (real === null) return false;
  const mount = mountContaining(real);
  if (mount.type === 'autofs' || mountContaining(real, readFstabMounts()).point.length > mount.point.length)
    return false;
  return isNetworkFileSystem(mount.type) || mount.point.length >= point.length;
}
