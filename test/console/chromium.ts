/** Finds and installs Debian's Chromium. */
import { existsSync } from 'node:fs';
import { install } from '../hosts/setup.ts';

export const CHROMIUM = '/usr/bin/chromium';

/** Returns the reason why tests cannot use a browser, or undefined. */
export async function ensureChromium(say: (line: string) => void): Promise<string | undefined> {
  if (existsSync(CHROMIUM)) return undefined;
  if (process.getuid?.() !== 0) return `${CHROMIUM} is missing, and only root can install it`;
  return install(say, ['chromium', 'fonts-dejavu-core'], 'tests of the console');
}
