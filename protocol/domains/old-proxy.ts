/** Names a stored proxy image that is older than the default, since no upgrade of shoal replaces it (rule E9). */
import { DEFAULT_CADDY, DEFAULT_PROXY_IMAGE } from '../shared/domains.ts';
import type { State } from '../state.ts';
import { isImageSet, settingsOf } from './documents.ts';

/** Docker's official image, with a version. A tag such as `2.11` follows that line, and counts as its newest release. */
const OFFICIAL = /^(?:docker\.io\/)?(?:library\/)?caddy:(\d+)\.(\d+)(?:\.(\d+))?/;

const rankOf = (parts: readonly (string | undefined)[]): number =>
  parts.reduce((rank, part) => rank * 1000 + Number(part ?? 999), 0);

export const isOldProxy = (image: string): boolean => {
  const parts = OFFICIAL.exec(image)?.slice(1);
  return parts !== undefined && rankOf(parts) < rankOf(DEFAULT_CADDY.split('.'));
};

export function oldProxyText(state: State): string | null {
  const { image } = settingsOf(state);
  return isImageSet(state) && isOldProxy(image)
    ? `the proxy of domains is ${image}, which has known faults that visitors can reach: \`shoal domains set --image ${DEFAULT_PROXY_IMAGE}\` replaces it, and restarts the proxies`
    : null;
}
