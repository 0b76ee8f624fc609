/**
 * Measures Docker's API on an agent's socket beside a Swarm manager on the same hosts: lists, and the wait of
 * the docker command.
 */
import { once } from 'node:events';
import { Agent, get } from 'node:http';
import { finished } from 'node:stream/promises';
import { type Bed, type Host, until } from '../hosts/bed.ts';
import { HEAL_MS, must } from '../hosts/run.ts';
import { ask, countRunning } from './engines.ts';
import { type Figures, secondsSince } from './figures.ts';
import { HTTPD, type Peer } from './peers/peer.ts';
import { shoal, specOf } from './peers/shoal.ts';
import { swarm } from './peers/swarm.ts';

const REPLICAS = 20;
/**
 * With the service that runs, these make 1,000 tasks. They wait for a host, since one machine cannot run so
 * many containers.
 */
const WAITING = Array.from({ length: 49 }, (_, at) => `waiting${at}`);
const CLIENTS = 4;
const WARM_MS = 1_000;
const MEASURE_MS = 4_000;

type Note = Figures['add'];

export async function dockerApi(bed: Bed, runs: number, figures: Figures): Promise<void> {
  for (let round = 1; round <= runs; round++)
    for (const peer of round % 2 === 1 ? [shoal, swarm] : [swarm, shoal]) {
      await peer.up(bed);
      await measure(bed, peer, (name, ...rest) =>
        figures.add(`api_${name}${peer === swarm ? '_swarm' : ''}`, ...rest),
      );
      await peer.down(bed);
    }
}

async function measure(bed: Bed, peer: Peer, note: Note): Promise<void> {
  const first = bed.host(1);
  const host = peer === swarm ? first : { ...first, dockerSocket: first.shoalSocket };
  const create = `service create -q --no-resolve-image --name web --replicas ${REPLICAS} --stop-signal ${HTTPD.stopSignal}`;
  const from = performance.now();
  await must([
    'docker',
    '--host',
    `unix://${host.dockerSocket}`,
    ...create.split(' '),
    HTTPD.image,
    ...HTTPD.command,
  ]);
  note(`converge_${REPLICAS}`, 's', secondsSince(from));
  await addWaiting(host);
  for (const list of ['services', 'tasks', 'nodes']) {
    await timesOf(host, list, WARM_MS);
    const since = performance.now();
    const times = await timesOf(host, list, MEASURE_MS);
    note(`${list}_rate`, '1/s', times.length / secondsSince(since));
    note(`${list}_p99`, 'ms', times[Math.floor(times.length * 0.99)] ?? 'never');
  }
  for (const name of ['web', ...WAITING]) await peer.remove(bed, name);
  await until('web is gone', HEAL_MS, async () => (await countRunning(bed.hosts())) === 0);
}

async function addWaiting(host: Host): Promise<void> {
  for (const name of WAITING) {
    const spec = specOf(name, REPLICAS);
    spec.TaskTemplate.Placement = { Constraints: ['node.labels.zone==none'] };
    await ask(host, 'POST', '/services/create', spec);
  }
  const all = (WAITING.length + 1) * REPLICAS;
  await until(
    `${all} tasks are listed`,
    HEAL_MS,
    async () => Object(await ask(host, 'GET', '/tasks')).length >= all,
  );
}

/** Lets each client ask again as soon as it has read an answer. Returns the sorted times in ms. */
async function timesOf({ dockerSocket: socketPath }: Host, list: string, ms: number): Promise<number[]> {
  const agent = new Agent({ keepAlive: true });
  const end = performance.now() + ms;
  const times: number[] = [];
  const client = async (): Promise<void> => {
    for (let from = performance.now(); from < end; from = performance.now()) {
      const [answer] = await once(get({ socketPath, agent, path: `/v1.41/${list}` }), 'response');
      if (answer.statusCode !== 200) throw new Error(`GET /${list}: status ${answer.statusCode}`);
      await finished(answer.resume());
      times.push(performance.now() - from);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client)).finally(() => agent.destroy());
  return times.sort((a, b) => a - b);
}
