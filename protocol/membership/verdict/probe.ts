/** TCP connects to other hosts. The core asks for one, and the outcome comes back as an input. */
import type { HostId, SocketAddress } from '../../base/identity.ts';
import { emit, type State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';

/**
 * The subject of a probe: a host, a missing link to it, the endpoint of a claim there, or a rival that runs
 * the same slot.
 */
export type TcpProbeSubject =
  { about: 'host' | 'link'; host: HostId } | { about: 'endpoint' | 'rival'; host: HostId; claim: string };

/** Time for a connect to another site, which allows for a long queue and for two lost packets (rule V34). */
export const OTHER_SITE_CONNECT_MS = 4_000;

export function startTcpProbe(
  state: State,
  to: SocketAddress,
  timeoutMs: Millis,
  target: TcpProbeSubject,
): void {
  const probe = state.membership.nextProbe++;
  state.membership.probes.set(probe, target);
  emit(state, { kind: 'probe', probe, address: to.address, port: to.port, timeoutMs });
}

/** Returns what the probe was about; undefined if it is unknown or was answered already. */
export function takeTcpProbeSubject({ membership }: State, probe: number): TcpProbeSubject | undefined {
  const target = membership.probes.get(probe);
  membership.probes.delete(probe);
  return target;
}
