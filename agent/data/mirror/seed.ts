import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { UNSPARE } from '../../base/system/oom.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { hasReflinks } from './advice.ts';
import { dataIn } from './home.ts';
import { homeOf, type Purpose, type Store } from './store.ts';

/** No sync would remove a socket, since syncs do not see any. */
const REFLINK = 'cp -aT --reflink=always "$1" "$2" 2>/dev/null; find "$2" -type s -delete';

/**
 * Fills an empty mirror with reflinks of the files that this host has of the volume: the volume itself, or else its
 * standby. The reflinks take no room and need not be sent. Errors are ignored, since the first sync compares every block.
 * Returns true if the mirror may now have reflinks.
 */
export async function seed(engine: Engine, store: Store, volume: string, purpose: Purpose): Promise<boolean> {
  const folder = dataIn(homeOf(store, volume, purpose));
  if (purpose === 'standby' || !hasReflinks(folder)) return false;
  if (readdirSync(folder).length > 0) return false;
  let from: string | null = dataIn(homeOf(store, volume, 'standby'));
  if ((await engine.volumes([volume], false)).length > 0)
    from = await engine.volumeFolder(volume).catch(() => null);
  if (from === null || !existsSync(from)) return false;
  await new Promise((resolve) =>
    execFile('sh', ['-c', `${UNSPARE}; ${REFLINK}`, 'sh', `${from}/.`, folder], resolve),
  );
  return true;
}
