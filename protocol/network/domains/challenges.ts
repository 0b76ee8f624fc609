/** Decides which HTTP challenges the proxies answer, and when the CA may check one (rule E6). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hasProxy } from '../../membership/verdict/proxies.ts';
import { ringMembers, sortedNames } from '../../membership/verdict/view.ts';
import { type AcmeOrder, readAcmeDocument } from './documents.ts';
import { acmeOrderOf } from './orders.ts';

/** After this time the CA is asked anyway, since a late host may not be in DNS. */
const MAX_WAIT_MINUTES = 10;

/** What a host says of its Caddy. */
export interface ProxyReport {
  /** why the proxy does not run as planned, in one line */
  fault: string | null;
  /** no Caddy runs because of that fault */
  cannotStart: boolean;
  /** account whose challenges the proxy answers */
  thumbprint: string | null;
  tokens: string[];
  sites: { name: string }[];
}

type Reports = readonly { host: HostId; answer?: ProxyReport }[];

/**
 * Tokens and thumbprints must pass this check, since Caddy would expand placeholders and patterns in any
 * other text.
 */
export const isBase64Url = (text: string): boolean => /^[\w-]+$/.test(text);

export function pendingAcmeChallenge(state: State, name: string): AcmeOrder['challenge'] {
  const order = acmeOrderOf(state, name);
  return order?.url ? order.challenge : undefined;
}

export const servesDomain = (proxy: ProxyReport, name: string): boolean =>
  proxy.sites.some((site) => site.name === name);

function canAnswer(state: State, name: string, proxy: ProxyReport): boolean {
  return (
    proxy.tokens.includes(pendingAcmeChallenge(state, name)?.token ?? '') &&
    servesDomain(proxy, name) &&
    proxy.thumbprint === readAcmeDocument(state, 'challenge')?.thumbprint
  );
}

/** A host without a report is late too, because Caddy serves on while its agent is stalled or down. */
function lateHosts(state: State, name: string, reports: Reports): HostId[] {
  const done = reports.filter(
    ({ answer }) => answer && (canAnswer(state, name, answer) || answer.cannotStart),
  );
  return ringMembers(state).filter((host) => hasProxy(state, host) && !done.some((one) => one.host === host));
}

export function mayValidateChallenge(state: State, name: string, reports: Reports): boolean {
  if (!reports.some(({ answer }) => answer && canAnswer(state, name, answer))) return false;
  const waitedMs = state.wall - (pendingAcmeChallenge(state, name)?.since ?? state.wall);
  return waitedMs >= MAX_WAIT_MINUTES * 60_000 || lateHosts(state, name, reports).length === 0;
}

/** Names the hosts for which the order of this name waits. */
export function challengeWaitFaults(state: State, name: string, reports: Reports): string[] {
  const late = pendingAcmeChallenge(state, name)?.isPostponed ? lateHosts(state, name, reports) : [];
  if (late.length === 0) return [];
  return [
    `the certificate order waits up to ${MAX_WAIT_MINUTES} minutes for the proxy of ${shortList(sortedNames(state, late), 5)} to load the CA's challenge: check \`shoal status\``,
  ];
}
