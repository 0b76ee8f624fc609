/** Makes the `get.sh` of a release. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The address is published in a script, so it may contain neither a login nor anything that a shell reads.
 */
const ADDRESS = /^https:\/\/[\w.-]+(:\d+)?(\/[\w.~%+/-]*)?$/;

/** Returns the address of `--releases` without a slash at its end. Throws an Error with one line. */
export function readReleases(address: string): string {
  if (!ADDRESS.test(address))
    throw new Error('--releases: write https://HOST/PATH, without a login, a query or special characters');
  return address.replace(/\/+$/, '');
}

export const getScript = (version: string, releases: string): string =>
  readFileSync(join(import.meta.dirname, 'get.sh'), 'utf8')
    .replace("version=''", `version='${version}'`)
    .replace("releases=''", `releases='${releases}'`);
