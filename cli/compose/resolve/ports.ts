/**
 * Checks the ports of each service after all files are merged, and resolves those that are for IPv4 or IPv6
 * only.
 */
import { MAX_PUBLISHED_PORTS } from '../../../protocol/base/formats/ports.ts';
import type { PortDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import { ANY_IPV4, ANY_IPV6, portId } from '../keys/ports.ts';
import { note, type Report, unsupported } from '../report.ts';

export function resolvePorts({ services, networks }: ProjectDraft, report: Report): void {
  for (const [name, draft] of services) {
    if (!draft.ports) continue;
    const key = `services.${name}.ports`;
    draft.ports = withFamilies(withNetworkAddress(draft, networks));
    noteIpv6(draft.ports, key, report);
    checkCount(draft.ports, key, report);
  }
}

/** Docker binds a port without an address to the `host_binding_ipv4` of the container's network. */
function withNetworkAddress({ ports = [], networks }: ServiceDraft, declared: ProjectDraft['networks']) {
  const names = networks?.size ? [...networks.keys()].sort() : ['default'];
  const address = names
    .map((name) => declared?.get(name)?.portAddress ?? ANY_IPV4)
    .find((one) => one !== ANY_IPV4);
  return ports.map(
    (port): PortDraft =>
      address && port.address === undefined && !port.isIpv4
        ? { ...port, address, PublishMode: 'host' }
        : port,
  );
}

/**
 * Binds a port in host mode to IPv4 if the file says so, or if it has an IPv6 address too. Docker would else
 * open both families.
 */
function withFamilies(ports: readonly PortDraft[]): PortDraft[] {
  const withIpv6 = new Set(ports.filter(({ address }) => address?.includes(':')).map(portId));
  return ports.map((port) =>
    port.address === undefined && ((port.isIpv4 && port.PublishMode === 'host') || withIpv6.has(portId(port)))
      ? { ...port, address: ANY_IPV4, PublishMode: 'host' }
      : port,
  );
}

function noteIpv6(ports: readonly PortDraft[], key: string, report: Report): void {
  const withIpv4 = new Set(ports.filter(({ address }) => address === ANY_IPV4).map(portId));
  const byLine = new Map(ports.filter(({ address }) => address === ANY_IPV6).map((port) => [port.at, port]));
  for (const [at, port] of byLine) {
    const clients = withIpv4.has(portId(port)) ? 'for IPv4 clients too' : 'and only for IPv6 clients';
    note(report, 'host-port', at, key, `a port at [::] opens only on the hosts that run a task, ${clients}`);
  }
}

/** Names the line with the most ports. A port at several addresses counts once. */
function checkCount(ports: readonly PortDraft[], key: string, report: Report): void {
  const count = new Set(ports.map((port) => `${portId(port)} ${port.TargetPort}`)).size;
  if (count <= MAX_PUBLISHED_PORTS) return;
  const [at] = [...Map.groupBy(ports, (port) => port.at)].reduce((most, line) =>
    line[1].length > most[1].length ? line : most,
  );
  const remedy = 'narrow the range, or write network_mode: host instead of ports';
  unsupported(
    report,
    at,
    key,
    `${count} ports, but a service can publish at most ${MAX_PUBLISHED_PORTS}: ${remedy}`,
  );
}
