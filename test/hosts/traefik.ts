// Gets the real Traefik from conda-forge, once per machine.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf, must } from './run.ts';
import type { Availability } from './setup.ts';
import { BEDS_DIR } from './state.ts';

const VERSION = '3.7.1';
const FOLDER = join(BEDS_DIR, '.traefik');
/** The program needs no libraries, so a container of any image can mount it. */
export const TRAEFIK = join(FOLDER, VERSION);

export async function fetchTraefik(): Promise<Availability> {
  if (existsSync(TRAEFIK)) return { ok: true };
  mkdirSync(FOLDER, { recursive: true });
  const work = mkdtempSync(join(FOLDER, 'fetch-'));
  try {
    const create = ['create', '--yes', '--prefix', join(work, 'env'), '--channel', 'conda-forge'];
    // The machine's variables name its proxies and certificates.
    await must(['micromamba', ...create, `traefik=${VERSION}`], {
      env: process.env as Record<string, string>,
    });
    renameSync(join(work, 'env/bin/traefik'), TRAEFIK);
    return { ok: true };
  } catch (error) {
    return { ok: false, why: `Traefik cannot be fetched: ${messageOf(error)}` };
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
