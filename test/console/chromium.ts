/** Finds and installs Debian's Chromium. */
import { install } from '../packages.ts';

export const CHROMIUM = '/usr/bin/chromium';

/** Returns the reason why tests cannot use a browser, or undefined. */
export const ensureChromium = (say: (line: string) => void): Promise<string | undefined> =>
  install(say, ['chromium']);
