/**
 * Docker Swarm on the same engines, with three managers. The hosts leave it while another program is
 * measured.
 */
import { z } from 'zod';
import { type Bed, type Host, until } from '../../hosts/bed.ts';
import { ask } from '../engines.ts';
import { HTTPD, type Peer } from './peer.ts';

const MANAGERS = 3;
const READY_MS = 60_000;

const tokens = z.object({ JoinTokens: z.object({ Worker: z.string(), Manager: z.string() }) });
const nodes = z.array(z.object({ Status: z.object({ State: z.string() }) }));

export interface SwarmService {
  image: string;
  command?: readonly string[];
  /** overlay networks; default: the engine's own bridge */
  networks?: string[];
  /** one task on each host instead of replicas */
  isGlobal?: boolean;
}

export async function createService(
  host: Host,
  name: string,
  replicas: number,
  { image, command, networks = [], isGlobal = false }: SwarmService,
  timeoutMs?: number,
): Promise<void> {
  const template = { Image: image, Command: command, StopSignal: HTTPD.stopSignal };
  const body = {
    Name: name,
    TaskTemplate: { ContainerSpec: template, Networks: networks.map((Target) => ({ Target })) },
    Mode: isGlobal ? { Global: {} } : { Replicated: { Replicas: replicas } },
    EndpointSpec: { Mode: 'dnsrr' },
  };
  await ask(host, 'POST', '/services/create', body, timeoutMs);
}

export const swarm: Peer = {
  up: async (bed) => {
    const [first, ...others] = bed.hosts();
    if (!first) return;
    const ListenAddr = '0.0.0.0:2377';
    await ask(first, 'POST', '/swarm/init', { ListenAddr, AdvertiseAddr: first.address });
    const { JoinTokens } = tokens.parse(await ask(first, 'GET', '/swarm'));
    for (const host of others) {
      const JoinToken = host.index <= MANAGERS ? JoinTokens.Manager : JoinTokens.Worker;
      const RemoteAddrs = [`${first.address}:2377`];
      await ask(host, 'POST', '/swarm/join', {
        ListenAddr,
        AdvertiseAddr: host.address,
        JoinToken,
        RemoteAddrs,
      });
    }
    await untilReady(first, bed.hosts().length);
  },
  create: (bed, service, replicas) => createService(bed.host(1), service, replicas, HTTPD),
  remove: async (bed, service) => {
    await ask(bed.host(1), 'DELETE', `/services/${service}`);
  },
  // Restart the engine: it may go on using shoal's port after it has left the Swarm.
  down: async (bed: Bed) => {
    for (const host of bed.hosts().toReversed()) await ask(host, 'POST', '/swarm/leave?force=1');
    await Promise.all(
      bed.hosts().map(async ({ index }) => {
        await bed.stopEngine(index);
        await bed.startEngine(index);
      }),
    );
  },
};

/** Waits until a manager lists `count` nodes as ready. */
export async function untilReady(host: Host, count: number, deadlineMs = READY_MS): Promise<void> {
  await until(`${count} ready nodes of the swarm`, deadlineMs, async () => {
    const found = nodes.safeParse(await ask(host, 'GET', '/nodes').catch(() => null));
    return found.success && found.data.filter(({ Status }) => Status.State === 'ready').length === count;
  });
}
