/** Keeps the Docker network of this host's block, to which the mesh's containers are attached. */

import { readFile } from 'node:fs/promises';
import {
  addressInBlock,
  blockCidr,
  type IpBlock,
  ipBlockOf,
} from '../../../protocol/base/addresses/range.ts';
import { BRIDGE_SUBNET_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { HostOverlay } from '../../../protocol/network/overlay/state.ts';
import { BRIDGES } from '../../base/system/link-names.ts';
import { dockerodeOptions } from '../engine/docker/client.ts';
import { type DockerApi, DockerFailed, isStatus } from '../engine/docker/connection.ts';

const CALL_MS = 10_000;
const NAME = 'shoal';
const BRIDGE_OPTION = 'com.docker.network.bridge.name';
const MODE_OPTION = 'com.docker.network.bridge.gateway_mode_ipv4';

/** The fields of a Docker network that are read here. */
interface Network {
  Id: string;
  Name: string;
  Labels: Record<string, string>;
  Options: Record<string, string>;
}

/**
 * Finds or makes the network of a block. Networks of earlier blocks are removed once no container uses them.
 */
export async function ensureBridgeNetwork(
  connection: DockerApi,
  block: IpBlock,
  mtu: number,
): Promise<Omit<HostOverlay, 'lost'>> {
  const found = await listNetworks(connection);
  const wanted = found.find((network) => network.Labels[BRIDGE_SUBNET_LABEL] === blockCidr(block));
  const left: Network[] = [];
  for (const other of found)
    if (other !== wanted && !(await removeNetwork(connection, other))) left.push(other);
  if (!wanted) await checkOwnKernel(connection);
  const name = wanted?.Name ?? (await createNetwork(connection, block, mtu, left));
  const former = left.flatMap(
    ({ Labels }) => ipBlockOf(Labels[BRIDGE_SUBNET_LABEL]?.split('/')[0] ?? '') ?? [],
  );
  return { name, block, former };
}

/**
 * Throws if Docker's bridges are not on this machine, as with rootless engines, virtual machines or an agent
 * in a container.
 */
async function checkOwnKernel(connection: DockerApi): Promise<void> {
  const query = { filters: JSON.stringify({ driver: ['bridge'] }) };
  const found = await listNetworks(connection, query);
  const device = found.find(({ Name }) => Name === 'bridge')?.Options[BRIDGE_OPTION];
  const devices = await readFile('/proc/net/dev', 'utf8');
  if (device !== undefined && !new RegExp(`^ *${device}:`, 'm').test(devices))
    throw new Error(`Docker's networks are not visible to the agent: this host has no bridge ${device}`);
}

/** Removes our networks. True: none is left. False: containers still use one. */
export async function removeBridgeNetworks(connection: DockerApi): Promise<boolean> {
  let isLeft = false;
  for (const network of await listNetworks(connection))
    if (!(await removeNetwork(connection, network))) isLeft = true;
  return !isLeft;
}

const OURS = { filters: JSON.stringify({ label: [BRIDGE_SUBNET_LABEL] }) };

const listNetworks = (connection: DockerApi, query = OURS): Promise<Network[]> =>
  connection.call('list networks', CALL_MS, (docker) => docker.listNetworks(query));

/** False: containers still use it. */
async function removeNetwork(connection: DockerApi, { Id, Name }: Network): Promise<boolean> {
  try {
    await connection.call(`remove network ${Name}`, CALL_MS, (docker) => docker.getNetwork(Id).remove());
    return true;
  } catch (error) {
    if (isStatus(error, 404)) return true;
    if (isStatus(error, 403)) return false;
    throw error;
  }
}

async function createNetwork(
  connection: DockerApi,
  block: IpBlock,
  mtu: number,
  others: Network[],
): Promise<string> {
  const isFree = (bridge: string): boolean =>
    others.every(({ Options }) => Options[BRIDGE_OPTION] !== bridge);
  const name = others.some(({ Name }) => Name === NAME) ? `${NAME}-${addressInBlock(block, 0)}` : NAME;
  const body = {
    Name: name,
    CheckDuplicate: true,
    Driver: 'bridge',
    Labels: { [BRIDGE_SUBNET_LABEL]: blockCidr(block) },
    // Docker gives the last 16 addresses to containers that are attached by hand. The mesh chooses the
    // addresses below.
    IPAM: {
      Config: [
        {
          Subnet: blockCidr(block),
          Gateway: addressInBlock(block, 1),
          IPRange: `${addressInBlock(block, 240)}/28`,
        },
      ],
    },
    Options: {
      [BRIDGE_OPTION]: BRIDGES.find(isFree) ?? BRIDGES[0],
      // Packets between containers keep their addresses. Our own rule masquerades packets that leave the
      // mesh.
      'com.docker.network.bridge.enable_ip_masquerade': 'false',
      'com.docker.network.driver.mtu': String(mtu),
    },
  };
  await createOpen(connection, body);
  return name;
}

interface NetworkRequest {
  Name: string;
  Options: Record<string, string>;
}

/**
 * Creates the network so that other hosts' packets get in: Docker 28 drops them without this mode, and our
 * firewall decides who may reach whom. Docker 27 refuses the mode but does not need it; older ones ignore it.
 */
async function createOpen(connection: DockerApi, request: NetworkRequest): Promise<void> {
  const create = (body: NetworkRequest) =>
    connection.call(`create network ${request.Name}`, CALL_MS, (docker) =>
      docker.createNetwork(dockerodeOptions(body)),
    );
  try {
    await create({ ...request, Options: { ...request.Options, [MODE_OPTION]: 'nat-unprotected' } });
  } catch (error) {
    if (!(error instanceof DockerFailed && error.message.includes('gateway mode'))) throw error;
    await create(request);
  }
}
