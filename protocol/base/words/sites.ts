/** Words about sites, for the command line and the console. */
import type { HostInfo } from '../contract/hosts.ts';

export const atSiteText = (site: string): string =>
  site === '' ? 'on the hosts without a site' : `at site ${site}`;

const WAYS = {
  local: 'locally',
  public: 'by public address',
  tunnel: 'by tunnel',
  none: 'by private address only',
};

/**
 * Says how the answering host reaches this one, such as `by tunnel, 24 ms`. It is empty in a mesh without
 * sites.
 */
export function describeReachability({ way, state, rttMs, isTunnelDown }: HostInfo): string {
  if (way === undefined || state === 'failed' || state === 'left') return '';
  if (isTunnelDown) return 'partly: tunnel down';
  return state === 'alive' && way !== 'none' && rttMs !== null
    ? `${WAYS[way]}, ${Math.ceil(rttMs)} ms`
    : WAYS[way];
}
