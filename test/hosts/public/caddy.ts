// The Caddy of Debian's unstable release, which is the packaged one that is nearest to the version that
// meshes get.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { unpackPackages } from '../newer-docker.ts';
import { messageOf } from '../run.ts';
import type { Availability } from '../setup.ts';
import { BEDS_DIR } from '../state.ts';

const FOLDER = join(BEDS_DIR, '.caddy');
const path = join(FOLDER, 'unstable');

/** Fetches the program once per machine. It is kept until the folder is deleted. */
async function fetch(): Promise<Availability> {
  if (existsSync(path)) return { ok: true };
  mkdirSync(FOLDER, { recursive: true });
  const work = mkdtempSync(join(FOLDER, 'fetch-'));
  try {
    await unpackPackages(work, ['download', 'caddy']);
    renameSync(join(work, 'root/usr/bin/caddy'), path);
    return { ok: true };
  } catch (error) {
    return { ok: false, why: `caddy cannot be fetched: ${messageOf(error)}` };
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

export const testedCaddy = { path, fetch };
