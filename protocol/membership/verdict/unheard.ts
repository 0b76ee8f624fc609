/**
 * Warns when hosts are connected by TCP but their heartbeats do not arrive, usually because a firewall blocks
 * UDP.
 */
import type { State } from '../../base/state.ts';
import { observesHost } from './accuse.ts';
import { hostName, hostState, knownHosts } from './view.ts';

/** Heartbeats come every second, so a silence of this length means that they are blocked. */
const SILENCE_MS = 10_000;

/** Returns a warning for operators; null if all observed hosts are heard. */
export function blockedUdpWarning(state: State): string | null {
  const silent = knownHosts(state).filter((host) => {
    const peer = state.membership.peers.get(host);
    const isUp = hostState(state, host) === 'alive' && observesHost(state, host);
    return isUp && peer?.clockOriginMs === null && state.now - peer.stateSince > SILENCE_MS;
  });
  if (silent.length === 0) return null;
  const names = silent.map((host) => hostName(state, host)).join(', ');
  return (
    `no heartbeats from ${names} arrive here, though TCP works: allow UDP ${state.facts.port} between the hosts, or failures ` +
    'are noticed late and CPU and memory use are unknown'
  );
}
