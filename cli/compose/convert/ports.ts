/**
 * Translates published ports. Docker's specification has no field for a host address, so ports with an
 * address are also written into a label.
 */

import type { PortConfig } from '../../../protocol/base/contract/spec.ts';
import { INGRESS_PORTS_LABEL, PORT_ADDRESSES_LABEL } from '../../../protocol/base/formats/labels.ts';
import { ingressPortsText } from '../../../protocol/base/formats/ports.ts';
import type { PortDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import { portId } from '../keys/ports.ts';
import { compareText } from './by-text.ts';

const byPublished = (a: PortConfig, b: PortConfig): number =>
  (a.PublishedPort ?? 0) - (b.PublishedPort ?? 0) ||
  a.TargetPort - b.TargetPort ||
  compareText(a.Protocol ?? '', b.Protocol ?? '');

/** Path of the label in Docker's TaskTemplate. */
export const PORT_ADDRESSES = `ContainerSpec.Labels.${PORT_ADDRESSES_LABEL}`;

/** Lists a port only once, even if it is published at several addresses. */
export const convertPorts = (ports: readonly PortDraft[]): PortConfig[] => {
  const plain = ports.map(
    ({ at: _at, address: _address, isIpv4: _isIpv4, saysIngress: _said, ...port }): PortConfig => port,
  );
  return [...new Map(plain.map((port) => [JSON.stringify(port), port])).values()].sort(byPublished);
};

/** The label with the addresses: `127.0.0.1:8080:80/tcp`. */
export const portAddresses = (ports: readonly PortDraft[]): string | undefined => {
  const bound = ports.flatMap(({ address, PublishedPort = '', TargetPort, Protocol }) =>
    address === undefined
      ? []
      : [`${address.includes(':') ? `[${address}]` : address}:${PublishedPort}:${TargetPort}/${Protocol}`],
  );
  return bound.length > 0 ? bound.sort(compareText).join() : undefined;
};

/** A service without constraints or a site needs the label only to name a mode. */
export function ingressPortsLabel(
  { ports = [], deploy }: ServiceDraft,
  { site }: ProjectDraft,
): [string, string][] {
  const shared = ports.filter(({ PublishMode }) => PublishMode === 'ingress');
  const everywhere = shared.filter(({ saysIngress }) => saysIngress).map(portId);
  const isPlaced = Boolean(site || deploy?.placement?.constraints?.length);
  if (shared.length === 0 || (!isPlaced && everywhere.length === 0)) return [];
  return [[INGRESS_PORTS_LABEL, ingressPortsText(everywhere)]];
}
