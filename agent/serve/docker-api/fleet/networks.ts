/**
 * Shows a container on its overlay networks. Its engine knows only the host's bridge, which carries them all.
 */

import { SERVICE_ID_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { blockLeasesOf } from '../../../../protocol/model/leases.ts';
import { attachmentsOf } from '../../../../protocol/model/services/attachments.ts';
import { guestAt } from '../../../../protocol/network/overlay/guests.ts';
import { meshNetworksOf } from '../../../../protocol/views/swarm/networks.ts';
import { swarmIdFromName } from '../../../../protocol/views/swarm/objects.ts';
import type { DockerRequest } from '../handler.ts';

export interface NetworkEndpoint {
  NetworkID?: string;
  EndpointID?: string;
  IPAddress?: string;
  IPPrefixLen?: number;
  MacAddress?: string;
  IPAMConfig?: { IPv4Address?: string } | null;
  Aliases?: string[] | null;
  Links?: string[] | null;
}

/** The parts of a listed or inspected container that concern networks. */
export interface NetworkedContainer {
  Labels?: Record<string, string> | null;
  Config?: { Labels?: Record<string, string> | null };
  HostConfig?: { NetworkMode?: string; Dns?: string[] | null };
  NetworkSettings?: { Networks?: Record<string, NetworkEndpoint> | null; SandboxKey?: string };
}

/** Names that `network/bridge.ts` gives. */
const BRIDGE = /^shoal(-[\d.]+)?$/;

export const networkEndpointsOf = (
  container: NetworkedContainer,
): [name: string, endpoint: NetworkEndpoint][] => Object.entries(container.NetworkSettings?.Networks ?? {});

export const bridgeEndpoint = (
  container: NetworkedContainer,
): [name: string, endpoint: NetworkEndpoint] | undefined =>
  networkEndpointsOf(container).find(([name]) => BRIDGE.test(name));

/** The address that the mesh has chosen. A container keeps it while it is stopped. */
export const assignedMeshAddress = (container: NetworkedContainer): string | undefined =>
  bridgeEndpoint(container)?.[1]?.IPAMConfig?.IPv4Address;

/** Lists the overlay networks of a task's container or of a guest, each with the aliases there. */
function overlaysOf(state: State, container: NetworkedContainer): [name: string, aliases: string[]][] {
  const service = state.services.get((container.Config ?? container).Labels?.[SERVICE_ID_LABEL] ?? '');
  const guest = guestAt(state, assignedMeshAddress(container));
  if (guest) return guest.networks.map((name) => [name, guest.names]);
  if (!service) return [];
  const attachments = attachmentsOf(service.spec);
  return meshNetworksOf(service).map((name) => [
    name,
    attachments.find(({ network }) => network === name)?.aliases ?? [],
  ]);
}

export function withOverlayNetworks<T extends NetworkedContainer>({ host }: DockerRequest, container: T): T {
  const [bridge, endpoint] = bridgeEndpoint(container) ?? [];
  if (!host.member || !endpoint) return container;
  const overlays = host.member.loop.read((state) => {
    const IPPrefixLen = endpoint.IPAddress ? blockLeasesOf(state).range?.bits : 0;
    const common = { ...endpoint, IPPrefixLen, IPAMConfig: null, Links: null };
    return overlaysOf(state, container).map(
      ([name, Aliases]) =>
        [name, { ...common, Aliases, NetworkID: swarmIdFromName(state, 'network', name) }] as const,
    );
  });
  const [first] = overlays;
  if (!first) return container;
  const Networks = Object.fromEntries([
    ...networkEndpointsOf(container).filter(([name]) => name !== bridge),
    ...overlays,
  ]);
  const { HostConfig, NetworkSettings } = container;
  return {
    ...container,
    ...(HostConfig?.NetworkMode === bridge && { HostConfig: { ...HostConfig, NetworkMode: first[0] } }),
    NetworkSettings: { ...NetworkSettings, Networks },
  };
}

/** Applies Docker's filter `network`: a name, or the beginning of an id. */
export const isOnAnyNetwork = (container: NetworkedContainer, wanted: readonly string[]): boolean =>
  networkEndpointsOf(container).some(([name, endpoint]) =>
    wanted.some((one) => one === name || endpoint?.NetworkID?.startsWith(one)),
  );
