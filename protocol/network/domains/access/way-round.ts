import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { isOnHostNetwork } from '../../../model/services/options/network-mode.ts';
import { portsOf } from '../../../model/services/read.ts';

/** Returns how visitors would reach these ports of a service without the proxy, or null. */
export function wayRound(spec: ServiceSpec, ports: readonly number[]): string | null {
  if (isOnHostNetwork(spec)) return 'network_mode: host bypasses the access rule: remove it';
  const open = portsOf(spec).find((one) => one.Protocol !== 'udp' && ports.includes(one.TargetPort));
  return open
    ? `its published port ${open.TargetPort} bypasses the access rule: remove the port from \`ports\`, and put it after the domain, as in NAME:PORT`
    : null;
}
