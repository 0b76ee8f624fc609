/** Measures how a mesh of five agents handles lost hosts and links. */
import { createClient } from '../../cli/connection/client/client.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { type Bed, type Host, until, WEB_IMAGE } from '../hosts/bed.ts';
import { endpointsAt } from '../hosts/names.ts';
import { api, untilAllAlive, untilSettled } from '../hosts/scenario.ts';
import { countRunning } from './engines.ts';
import { type Figures, secondsSince } from './figures.ts';
import { shoal, specOf } from './peers/shoal.ts';

export const REPLICAS = 10;
export const SIDES = [
  [1, 4],
  [2, 3, 5],
];
/** names of SIDES in the figures */
const SIDE_NAMES = ['small', 'big'];
const LIMIT_MS = 90_000;
const WEB = { stack: 'loss', name: 'web', replicas: REPLICAS };

const webSpec: ServiceSpec = {
  Name: 'loss_web',
  Labels: { 'com.docker.stack.namespace': 'loss' },
  TaskTemplate: { ContainerSpec: { Image: WEB_IMAGE } },
  Mode: { Replicated: { Replicas: REPLICAS } },
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishMode: 'host' }] },
};

export async function lossOfShoal(bed: Bed, figures: Figures): Promise<void> {
  await shoal.up(bed);
  await createClient(bed.host(1).shoalSocket).call('POST /deploy', {
    body: { stack: 'loss', services: [webSpec] },
  });
  await untilSettled(bed, WEB, LIMIT_MS);
  await powerLoss(bed, figures);
  await cables(bed, figures);
  await threeOfFive(bed, figures);
  await shoal.remove(bed, 'loss_web');
  await until('all is removed', LIMIT_MS, async () => (await countRunning(bed.hosts())) === 0);
  await shoal.down(bed);
}

/** Finds the last host that runs a task of the service. */
async function loaded(bed: Bed): Promise<Host> {
  const counts = await Promise.all(bed.hosts().map((host) => countRunning([host])));
  return bed.host(counts.findLastIndex((count) => count > 0) + 1);
}

async function powerLoss(bed: Bed, figures: Figures): Promise<void> {
  const victim = await loaded(bed);
  const others = bed.hosts().filter(({ index }) => index !== victim.index);
  const from = performance.now();
  const killed = bed.kill(victim.index);
  const clean = async (host: Host): Promise<void> => {
    await until(`${host.name} names no dead endpoint`, LIMIT_MS, async () => {
      const found = await endpointsAt(host, 'web.loss');
      return found && !found.some((endpoint) => endpoint.startsWith(`${victim.address}:`));
    });
  };
  const replaced = until('ten run again', LIMIT_MS, async () => (await countRunning(others)) === REPLICAS);
  await Promise.all(others.map(clean));
  figures.add('loss_dns_clean', 's', secondsSince(from));
  await replaced;
  figures.add('loss_replaced', 's', secondsSince(from));
  await killed;
  await bed.raise(victim.index);
  await untilAllAlive(bed);
  await untilSettled(bed, WEB, LIMIT_MS);
}

async function cables(bed: Bed, figures: Figures): Promise<void> {
  const before = await countRunning(bed.hosts());
  await bed.partition(SIDES);
  await Promise.all(SIDES.map((side, at) => createOn(bed, side, at, figures)));
  await bed.healAll();
  const from = performance.now();
  const count = before + SIDES.length;
  await until('one container per slot', LIMIT_MS, async () => (await countRunning(bed.hosts())) === count);
  figures.add('heal_one_per_slot', 's', secondsSince(from));
  await untilAllAlive(bed);
  for (const at of SIDES.keys()) await shoal.remove(bed, `cut${at}`);
  await untilSettled(bed, WEB, LIMIT_MS);
}

/**
 * Deploys on one side at the moment of the cut. Measures when the command is taken and when the container
 * runs.
 */
async function createOn(bed: Bed, side: number[], at: number, figures: Figures): Promise<void> {
  const host = bed.host(side[0] ?? 1);
  const name = SIDE_NAMES[at];
  const from = performance.now();
  await api(host).call('POST /deploy', { body: { services: [specOf(`cut${at}`, 1)] } });
  figures.add(`partition_create_${name}`, 's', secondsSince(from));
  await until(`cut${at} runs`, LIMIT_MS, async () => {
    const { data } = await api(host).call('GET /tasks', { query: { service: `cut${at}` } });
    return data.some(({ state }) => state === 'running');
  });
  figures.add(`partition_create_runs_${name}`, 's', secondsSince(from));
  const hosts = side.map((index) => bed.host(index));
  await until('this side is complete', LIMIT_MS, async () => (await countRunning(hosts)) >= REPLICAS + 1);
}

/** Measures the slowest command on one of the two remaining hosts, one second after three hosts are lost. */
async function threeOfFive(bed: Bed, figures: Figures): Promise<void> {
  await Promise.all([3, 4, 5].map((index) => bed.kill(index)));
  const client = api(bed.host(1));
  const commands = [
    () => client.call('GET /hosts', {}),
    () => client.call('GET /services', {}),
    () => client.call('GET /tasks', {}),
    () => client.call('GET /why/:target', { params: { target: 'loss_web.1' } }),
    () => client.call('POST /deploy', { body: { services: [specOf('late', 1)] } }),
    () =>
      client.call('POST /services/:service/scale', { params: { service: 'late' }, body: { replicas: 2 } }),
    () => client.call('DELETE /services/:service', { params: { service: 'late' } }),
  ];
  let slowest = 0;
  for (const command of commands) {
    const from = performance.now();
    await command();
    slowest = Math.max(slowest, secondsSince(from));
  }
  figures.add('loss_command', 's', slowest);
  await Promise.all([3, 4, 5].map((index) => bed.raise(index)));
  await untilAllAlive(bed);
}
