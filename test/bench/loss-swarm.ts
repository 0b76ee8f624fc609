/**
 * Measures the same losses for Docker Swarm: five hosts, three of them managers, and an overlay network with
 * its DNS.
 */
import { type Bed, type Host, until, WEB_IMAGE } from '../hosts/bed.ts';
import { run } from '../hosts/run.ts';
import { ask, countRunning, runningOn } from './engines.ts';
import { type Figures, secondsSince } from './figures.ts';
import { REPLICAS, SIDES } from './loss-shoal.ts';
import { HTTPD } from './peers/peer.ts';
import { createService, swarm, untilReady } from './peers/swarm.ts';

const LIMIT_MS = 120_000;
const ORDER_MS = 60_000;
const CLIENT = { image: HTTPD.image, command: ['/wait'], networks: ['loss'], isGlobal: true };

export async function lossOfSwarm(bed: Bed, figures: Figures): Promise<void> {
  await swarm.up(bed);
  const first = bed.host(1);
  await ask(first, 'POST', '/networks/create', { Name: 'loss', Driver: 'overlay' });
  await createService(first, 'client', 0, CLIENT);
  await createService(first, 'web', REPLICAS, { image: WEB_IMAGE, networks: ['loss'] });
  await untilRunning(bed.hosts(), REPLICAS);
  await powerLoss(bed, figures);
  await cables(bed, figures);
  await threeOfFive(bed, figures);
  await swarm.down(bed).catch(() => undefined);
  await Promise.all(bed.hosts().map((host) => leave(host)));
}

const untilRunning = (hosts: readonly Host[], count: number): Promise<boolean> =>
  until(`${count} of web run`, LIMIT_MS, async () => (await webs(hosts)) === count);

async function webs(hosts: readonly Host[]): Promise<number> {
  const lists = await Promise.all(hosts.map(runningOn));
  return lists.flat().filter(({ Labels }) => Labels['com.docker.swarm.service.name'] === 'web').length;
}

async function addressesOn(host: Host): Promise<string[]> {
  const found = await runningOn(host);
  return found
    .filter(({ Labels }) => Labels['com.docker.swarm.service.name'] === 'web')
    .map(({ NetworkSettings }) => NetworkSettings.Networks.loss?.IPAddress ?? '');
}

/** Resolves the tasks of web inside the client container of a host. */
async function resolve(host: Host): Promise<string[]> {
  const found = await runningOn(host);
  const client = found.find(({ Labels }) => Labels['com.docker.swarm.service.name'] === 'client');
  const docker = ['docker', '--host', `unix://${host.dockerSocket}`];
  const { stdout } = await run([...docker, 'exec', client?.Id ?? '', 'nslookup', 'tasks.web', '127.0.0.11']);
  return [...stdout.matchAll(/^Address: (\d+\.\d+\.\d+\.\d+)$/gm)].map(([, address]) => address ?? '');
}

async function powerLoss(bed: Bed, figures: Figures): Promise<void> {
  const dead = await addressesOn(bed.host(5));
  const others = bed.hosts().filter(({ index }) => index !== 5);
  const from = performance.now();
  const killed = bed.kill(5);
  const clean = async (host: Host): Promise<void> => {
    await until(`${host.name} names no dead task`, LIMIT_MS, async () => {
      const found = await resolve(host);
      return found.length > 0 && !found.some((address) => dead.includes(address));
    });
  };
  const replaced = untilRunning(others, REPLICAS);
  await Promise.all(others.map(clean));
  figures.add('swarm_loss_dns_clean', 's', secondsSince(from));
  await replaced;
  figures.add('swarm_loss_replaced', 's', secondsSince(from));
  await killed;
  await bed.raise(5, { agent: false });
  await untilReady(bed.host(1), 5);
}

async function cables(bed: Bed, figures: Figures): Promise<void> {
  await bed.partition(SIDES);
  const orders = SIDES.map(async (side, at) => {
    const took = await untilCreated(bed.host(side[0] ?? 1), `cut${at}`);
    figures.add(at === 0 ? 'swarm_partition_create_small' : 'swarm_partition_create_big', 's', took);
  });
  await Promise.all(orders);
  const big = (SIDES[1] ?? []).map((index) => bed.host(index));
  await untilRunning(big, REPLICAS);
  await bed.healAll();
  const from = performance.now();
  await untilRunning(bed.hosts(), REPLICAS);
  figures.add('swarm_heal_one_per_slot', 's', secondsSince(from));
  await untilReady(bed.host(2), 5, LIMIT_MS);
}

/** Seconds until a command is taken. It is repeated while Swarm refuses it. */
async function untilCreated(host: Host, service: string): Promise<number | 'never'> {
  const from = performance.now();
  while (performance.now() - from < ORDER_MS) {
    const left = ORDER_MS - (performance.now() - from);
    const isTaken = await createService(host, service, 1, HTTPD, left).then(
      () => true,
      () => false,
    );
    if (isTaken) return secondsSince(from);
  }
  return 'never';
}

/** Measures how long Swarm needs to fail a command when two of its three managers are gone. */
async function threeOfFive(bed: Bed, figures: Figures): Promise<void> {
  await Promise.all([2, 3, 5].map((index) => bed.kill(index)));
  await until('the leader has noticed', LIMIT_MS, async () => {
    const answer = await ask(bed.host(1), 'GET', '/services', undefined, ORDER_MS).catch(() => null);
    return answer === null;
  });
  const from = performance.now();
  const isAnswered = await ask(bed.host(1), 'GET', '/services', undefined, ORDER_MS).then(
    () => true,
    () => false,
  );
  figures.add(isAnswered ? 'swarm_loss_command' : 'swarm_loss_command_error', 's', secondsSince(from));
  await Promise.all([2, 3, 5].map((index) => bed.raise(index, { agent: false })));
}

async function leave(host: Host): Promise<void> {
  await ask(host, 'POST', '/swarm/leave?force=1').catch(() => undefined);
  await until(`${host.name} is empty`, LIMIT_MS, async () => (await countRunning([host])) === 0);
}
