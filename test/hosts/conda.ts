// Gets real programs from conda-forge, once per machine. They need no libraries, so a container of any image
// can mount them.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { FROM_CONDA } from '../programs.ts';
import { messageOf, must } from './run.ts';
import type { Availability } from './setup.ts';
import { BEDS_DIR } from './state.ts';

/** Here `npm run hosts -- clean` finds them, unlike in micromamba's own cache. */
const DOWNLOADS = join(BEDS_DIR, '.conda-packages');

/** `name` is that of the package and of its program. */
export function condaProgram(
  name: (typeof FROM_CONDA)[number],
  version: string,
): { path: string; fetch(): Promise<Availability> } {
  const folder = join(BEDS_DIR, `.${name}`);
  const path = join(folder, version);
  async function fetch(): Promise<Availability> {
    if (existsSync(path)) return { ok: true };
    mkdirSync(folder, { recursive: true });
    const work = mkdtempSync(join(folder, 'fetch-'));
    try {
      const create = ['create', '--yes', '--prefix', join(work, 'env'), '--channel', 'conda-forge'];
      // The machine's variables name its proxies and certificates.
      await must(['micromamba', ...create, `${name}=${version}`], {
        env: { ...(process.env as Record<string, string>), CONDA_PKGS_DIRS: DOWNLOADS },
      });
      renameSync(join(work, 'env/bin', name), path);
      return { ok: true };
    } catch (error) {
      return { ok: false, why: `${name} cannot be fetched: ${messageOf(error)}` };
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  }
  return { path, fetch };
}
