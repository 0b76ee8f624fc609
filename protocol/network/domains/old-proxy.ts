/** Warns of a proxy image that is older than the default: a named one, or one that a host keeps (rule E9). */

import { DEFAULT_CADDY_VERSION, DEFAULT_PROXY_IMAGE } from '../../base/formats/domains.ts';
import { isOlderVersion } from '../../base/formats/releases.ts';
import type { State } from '../../base/state.ts';
import { hostBody } from '../../membership/verdict/view.ts';
import { allRuleBindings } from './access/guards.ts';
import { namedProxyImage } from './documents.ts';
import { proxyHosts } from './zones/hosts.ts';

/**
 * Docker's official image, with a version. A tag such as `2.11` follows that line, and counts as its newest
 * release.
 */
const OFFICIAL = /^(?:docker\.io\/)?(?:library\/)?caddy:(\d+)\.(\d+)(?:\.(\d+))?/;

/**
 * Before this version, the check of `--ask` could go to the application, whose 200 then admitted the visitor.
 */
const SAFE_FOR_ASK = '2.11.5';
const ASK_FAULT = 'can let a visitor past an access rule with --ask (GHSA-6365-7ppr-5r92)';

export const PROXY_UPDATE_COMMAND = 'shoal domain set --image default';

function isBelow(image: string, version: string): boolean {
  const [, major, minor, patch = '999'] = OFFICIAL.exec(image) ?? [];
  return major !== undefined && isOlderVersion(`${major}.${minor}.${patch}`, version);
}

export const isOldProxy = (image: string): boolean => isBelow(image, DEFAULT_CADDY_VERSION);

/** Without a named image, each proxy keeps its own until its host has the default. */
function imagesOf(state: State): string[] {
  const named = namedProxyImage(state);
  if (named !== undefined) return [named];
  const running = proxyHosts(state).flatMap((host) => hostBody(state, host)?.proxyImage ?? []);
  return running.sort();
}

function askFault(state: State): string | null {
  const image = imagesOf(state).find((one) => isBelow(one, SAFE_FOR_ASK));
  return image === undefined ? null : `the proxy image ${image} ${ASK_FAULT}`;
}

/** Says what is wrong with the image of the proxies, or returns null if it is current. */
export function oldProxyFault(state: State): string | null {
  const image = imagesOf(state).find(isOldProxy);
  if (image === undefined) return null;
  const isAskUsed = allRuleBindings(state).some(({ value }) => value?.ask);
  const general = `the proxy image ${image} has known vulnerabilities that visitors can reach`;
  const fault = isAskUsed ? (askFault(state) ?? general) : general;
  return namedProxyImage(state)
    ? fault
    : `${fault}, and stays until its host can pull ${DEFAULT_PROXY_IMAGE}`;
}

const withRemedy = (fault: string | null): string | null =>
  fault === null ? null : `${fault}: \`${PROXY_UPDATE_COMMAND}\` replaces it, and restarts the proxies`;

export const oldProxyFaultWithFix = (state: State): string | null => withRemedy(oldProxyFault(state));

/** Says why a rule with `--ask` is not safe, even if no service uses that rule yet. */
export const unsafeAskProxyWarning = (state: State): string | null => withRemedy(askFault(state));
