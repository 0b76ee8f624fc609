/** The checks that a move makes on the disk for a bind mount, whose files people edit too (rule M12). */
import { statSync } from 'node:fs';
import { isPathWithin } from '../../../protocol/base/formats/folder.ts';
import { readActiveMounts } from '../../base/system/mounts.ts';
import type { Engine } from '../../drivers/engine/engine.ts';

/**
 * A move installs a folder by a rename, and copies only one file system. `real`: the path with symbolic links
 * resolved.
 */
export function expectMovableFolder(volume: string, real: string): void {
  if (!statSync(real).isDirectory())
    throw new Error(
      `${volume} cannot move, because it is a single file: put it into a folder and mount that, or mount it read-only`,
    );
  const mount = readActiveMounts().find(({ point }) => isPathWithin(point, real));
  if (mount)
    throw new Error(
      `${volume} cannot move, because ${mount.point} is a mount point: keep the data in a folder below a mount point, or in a named volume`,
    );
}

/**
 * Throws if the agent runs in a container that does not see the bind mount. Otherwise a move would send an
 * empty folder, or put the files where no task finds them.
 */
export async function expectMountVisible(
  { folders }: Pick<Engine, 'folders'>,
  volume: string,
): Promise<void> {
  if (!folders || (await folders.isOnHost(volume))) return;
  throw new Error(
    `${volume} cannot move, because the agent's container does not mount it: mount a folder above it at the same path, as in \`-v /srv:/srv:rslave\``,
  );
}
