/**
 * Sends the proxy's clients through the chain DOCKER-USER, as Docker does with clients of published ports. The proxy listens on
 * the host's own network, where that chain would not see them.
 */
import { bringOpenings, type Opening, USER_CHAIN } from './openings.ts';

const MARK = 'shoal-proxy';
/** Shortest pause between checks, since each starts a process. */
const CHECK_MS = 3_500;

/** Matches rules that never accept, such as the bans of fail2ban. They stay ahead, since an ACCEPT in DOCKER-USER would skip them. */
const ONLY_REFUSES = /-j (?:DROP|REJECT|f2b-\S+)(?: |$)/;

const detour = (match: string): Opening => ({
  table: 'filter',
  chain: 'INPUT',
  match: `! -i lo ${match}`,
  target: USER_CHAIN,
  place: (rules) => [...rules, ''].findIndex((rule) => !ONLY_REFUSES.test(rule)),
});

const DETOURS = [detour('-p tcp -m multiport --dports 80,443'), detour('-p udp -m udp --dport 443')];

/** Adds the rules and repairs them, or removes them. */
export type ProxyFilter = (isWanted: boolean) => Promise<void>;

export function openProxyFilter(): ProxyFilter {
  let dueAt = 0;
  return async (isWanted) => {
    if (isWanted && performance.now() < dueAt) return;
    await bringOpenings(MARK, isWanted ? DETOURS : [], false);
    dueAt = isWanted ? performance.now() + CHECK_MS : 0;
  };
}
