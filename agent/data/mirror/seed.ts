import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { RESET_OOM_SCORE_SH } from '../../base/system/oom.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { hasReflinks } from './advice.ts';
import { mirrorDataPath } from './paths.ts';
import { mirrorFolder, type MirrorPurpose, type MirrorStore } from './store.ts';

/** No sync would remove a socket, since syncs do not see any. */
const REFLINK = 'cp -aT --reflink=always "$1" "$2" 2>/dev/null; find "$2" -type s -delete';

/**
 * Fills an empty mirror with reflinks of the files that this host has of the volume: the volume itself, or else its
 * standby. The reflinks take no room and need not be sent. Errors are ignored, since the first sync compares every block.
 * Returns true if the mirror may now have reflinks.
 */
export async function seedMirror(engine: Engine, store: MirrorStore, volume: string, purpose: MirrorPurpose): Promise<boolean> {
  const folder = mirrorDataPath(mirrorFolder(store, volume, purpose));
  if (purpose === 'standby' || !hasReflinks(folder)) return false;
  if (readdirSync(folder).length > 0) return false;
  let from: string | null = mirrorDataPath(mirrorFolder(store, volume, 'standby'));
  if ((await engine.volumes([volume], false)).length > 0)
    from = await engine.volumeFolder(volume).catch(() => null);
  if (from === null || !existsSync(from)) return false;
  await new Promise((resolve) =>
    execFile('sh', ['-c', `${RESET_OOM_SCORE_SH}; ${REFLINK}`, 'sh', `${from}/.`, folder], resolve),
  );
  return true;
}
