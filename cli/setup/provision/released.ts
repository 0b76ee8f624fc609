/** Downloads the package of this program's own release for a host. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { badRequest } from '../../base/failure.ts';
import { OWN_VERSION, RELEASES_URL, versionText } from '../../base/process/own-version.ts';
import { checksumOf, type Package, type Processor, packageName, readPackage } from '../../install/archive.ts';
import { runProgram } from '../../install/make.ts';
import type { Job } from './job.ts';

/**
 * curl uses the machine's proxy and certificates, as it did for `get.sh`. Node's `fetch` would use neither.
 */
const CURL_FLAGS =
  '--fail --silent --show-error --location --globoff --proto =https --retry 2 --connect-timeout 15 --speed-time 30';

export function releasedUrl(releases: string, processor: Processor): string {
  if (!releases.startsWith('https://'))
    throw badRequest('set SHOAL_RELEASES to the address of the releases, beginning with https://');
  const name = packageName(OWN_VERSION.version, `linux-${processor}`);
  return `${releases.replace(/\/$/, '')}/download/v${OWN_VERSION.version}/${name}`;
}

/**
 * Uses no login, since a server that downloads the package itself has none. Throws an Error with the reason.
 */
export async function readReleasedChecksum(cwd: string, url: string): Promise<string> {
  const content = await runProgram(cwd, 'curl', ...CURL_FLAGS.split(' '), `${url}.sha256`);
  const checksum = /^[0-9a-f]{64}\b/.exec(String(content))?.[0];
  if (!checksum) throw new Error('it contains no checksum');
  return checksum;
}

/**
 * Returns null if this build is no release, or the release has no such package to give. Throws if the
 * download is damaged.
 */
export async function downloadReleased(job: Job, processor: Processor): Promise<Package | null> {
  const { context, work } = job;
  const releases = context.io.env['SHOAL_RELEASES'] || RELEASES_URL;
  if (RELEASES_URL === undefined || !releases) return null;
  const url = releasedUrl(releases, processor);
  const name = basename(url);
  // Leave a mirror's login out of messages.
  const shown = url.replace(/\/\/[^/]*@/, '//');
  const file = join(work, name);
  context.tell(`downloading ${name}`);
  job.doing(`downloading ${name}`);
  try {
    // curl from snap has a /tmp of its own, so it cannot write the file itself.
    for (const suffix of ['.sha256', ''])
      writeFileSync(
        file + suffix,
        await runProgram(context.io.cwd, 'curl', ...CURL_FLAGS.split(' '), '--netrc-optional', url + suffix),
      );
  } catch (error) {
    context.tell(`note: cannot download ${shown}: ${Object(error).message}`);
    return null;
  }
  if (!readFileSync(`${file}.sha256`, 'utf8').startsWith(checksumOf(file)))
    throw badRequest(`${shown} does not match its checksum: run this again, or use --package FILE`);
  const found = await readPackage(file).catch(() => null);
  if (found?.processor === processor && versionText(found) === versionText(OWN_VERSION)) return found;
  context.tell(
    `note: ${shown} is not used, since it is not ${versionText(OWN_VERSION)} for linux-${processor}`,
  );
  return null;
}
