/** Keeps the last package that this user has built for each processor, so that the next command need not build it again. */
import { copyFileSync, mkdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { OWN_VERSION, versionText } from '../../base/process/own-version.ts';
import { type Package, type Processor, readPackage } from '../../install/archive.ts';
import type { Job } from './job.ts';

/** Returns null without a home, and for a program that runs from its sources, since no build id tells whether they have changed. */
function cacheFile({ context }: Job, processor: Processor): string | null {
  const { XDG_CACHE_HOME, HOME } = context.io.env;
  const folder = XDG_CACHE_HOME || (HOME && join(HOME, '.cache'));
  return folder && OWN_VERSION.build ? join(folder, 'shoal', `linux-${processor}.tgz`) : null;
}

/** Returns null if the package is missing, damaged, another user's or of another build. */
export async function cachedPackage(job: Job, processor: Processor): Promise<Package | null> {
  const file = cacheFile(job, processor);
  try {
    if (!file || statSync(file).uid !== process.getuid?.()) return null;
    // Another command may replace the cached file while this one sends it.
    const copy = join(job.work, `cached-${processor}.tgz`);
    copyFileSync(file, copy);
    const found = await readPackage(copy);
    return versionText(found) === versionText(OWN_VERSION) ? found : null;
  } catch {
    return null;
  }
}

export function cachePackage(job: Job, made: Package): void {
  const file = cacheFile(job, made.processor);
  if (!file) return;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    copyFileSync(made.file, file);
  } catch {
    // A home that is full or read-only only costs another build.
  }
}
