/**
 * Measures a client's longest gap when a single replica gets a new container, with Docker's default times for
 * health checks.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Bed, ok, until, WEB_IMAGE } from '../hosts/bed.ts';
import { running } from '../hosts/containers.ts';
import { tell } from '../hosts/mesh.ts';
import { visit } from '../hosts/public/visitor.ts';
import { deploy, HEAL_MS, timed, untilAllAlive } from '../hosts/scenario.ts';
import { postgresFile, postgresOn } from '../long/data/postgres.ts';
import { type Add, failOver, gapOf, startMesh } from './data.ts';
import { ask } from './engines.ts';
import type { Figures } from './figures.ts';
import { shoal } from './peers/shoal.ts';
import { swarm } from './peers/swarm.ts';

const WEB_CHECK = ['CMD', 'wget', '-qO-', 'http://127.0.0.1/'];
const DATABASE_CHECK = ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'postgres'];
const ASK_EVERY_MS = 20;
/** A container that ends sooner gets a longer pause before its next start. */
const STEADY_MS = 11_000;

export async function downtime(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const add: Add = (name, unit, value) => figures.add(`downtime_${name}`, unit, value);
  await swarm.up(bed);
  for (let run = 0; run < runs; run++) add('web_crash_swarm', 's', await crashInSwarm(bed, `web${run}`));
  await swarm.down(bed);
  for (let run = 0; run < runs; run++) add('web_docker_run', 's', await ownStart(bed));
  await startMesh(bed);
  for (let run = 0; run < runs; run++) {
    await web(bed, undefined, (name, unit, value) => add(`${name}_unchecked`, unit, value));
    await web(bed, { test: WEB_CHECK }, add);
  }
  const ratio = figures.median('downtime_web_crash') / figures.median('downtime_web_crash_swarm');
  add('web_crash_vs_swarm', 'ratio', ratio);
  await database(bed, runs, add);
}

const answers = (address: string): Promise<boolean> =>
  visit(address, 'http://web.test:8080/', { signal: AbortSignal.timeout(200) }).then(
    ({ status }) => status === 200,
    () => false,
  );

async function secondsUntil(holds: () => Promise<boolean>): Promise<number> {
  const from = performance.now();
  while (!(await holds())) {
    if (performance.now() - from > HEAL_MS) throw new Error('the service has not come back');
    await sleep(ASK_EVERY_MS);
  }
  return (performance.now() - from) / 1_000;
}

async function kill(bed: Bed, service: string): Promise<void> {
  const [container] = await running(bed, service);
  await ask(bed.host(container!.host), 'POST', `/containers/${container!.id}/kill`);
}

async function ownStart(bed: Bed): Promise<number> {
  const runMs = await timed(async () => {
    ok(await bed.docker(1, 'run', '--detach', '--name', 'own', '--publish', '8080:80', WEB_IMAGE));
    await secondsUntil(() => answers(bed.host(1).address));
  });
  ok(await bed.docker(1, 'rm', '--force', 'own'));
  return runMs / 1_000;
}

async function web(bed: Bed, healthcheck: object | undefined, add: Add): Promise<void> {
  const { address } = bed.host(1);
  const placement = { constraints: ['node.hostname == h1'] };
  const services = { web: { image: WEB_IMAGE, healthcheck, ports: ['8080:80'], deploy: { placement } } };
  await deploy(bed, 1, 'site', JSON.stringify({ services }));
  await sleep(STEADY_MS);
  await kill(bed, 'site_web');
  add('web_crash', 's', await secondsUntil(() => answers(address)));
  await sleep(STEADY_MS);
  await bed.kill(1);
  await bed.raise(1);
  add('web_reboot', 's', await secondsUntil(() => answers(address)));
  await untilAllAlive(bed);
  await shoal.remove(bed, 'site_web');
  await until('the service is gone', HEAL_MS, async () => (await running(bed, 'site_web')).length === 0);
}

interface SwarmTask {
  Status: { State: string; ContainerStatus?: { ContainerID: string } };
}

/**
 * Swarm sends requests to a task once it is `running`. Its load balancer needs IPVS, so this reads the state
 * instead.
 */
async function crashInSwarm(bed: Bed, Name: string): Promise<number> {
  const host = bed.host(1);
  const ContainerSpec = { Image: WEB_IMAGE, Healthcheck: { Test: WEB_CHECK } };
  const TaskTemplate = { ContainerSpec, Placement: { Constraints: ['node.hostname==h1'] } };
  await ask(host, 'POST', '/services/create', { Name, TaskTemplate, EndpointSpec: { Mode: 'dnsrr' } });
  const serving = async (): Promise<string | undefined> => {
    const filters = encodeURIComponent(JSON.stringify({ service: [Name] }));
    const tasks = (await ask(host, 'GET', `/tasks?filters=${filters}`)) as SwarmTask[];
    return tasks.find(({ Status }) => Status.State === 'running')?.Status.ContainerStatus?.ContainerID;
  };
  const crashed = await until('the task of the swarm runs', HEAL_MS, serving);
  await ask(host, 'POST', `/containers/${crashed}/kill`);
  const seconds = await secondsUntil(async () => ((await serving()) ?? crashed) !== crashed);
  await swarm.remove(bed, Name);
  return seconds;
}

async function database(bed: Bed, runs: number, add: Add): Promise<void> {
  const pg = postgresOn(bed);
  const service = { healthcheck: { test: DATABASE_CHECK } };
  await pg.deploy(postgresFile({ service }));
  const load = pg.load();
  try {
    for (let run = 0; run < runs; run++) {
      const from = bed.host(await pg.place());
      add('postgres_restart', 's', await gapOf(load, () => tell(from, 'restart', pg.service)));
      await sleep(STEADY_MS);
      add('postgres_crash', 's', await gapOf(load, () => kill(bed, pg.service)));
      const move = () => tell(from, 'volume', 'move', pg.volume, '--to', `h${3 - from.index}`);
      add('postgres_move', 's', await gapOf(load, move));
      await tell(from, 'volume', 'rm', pg.volume, '--host', from.name);
    }
    await pg.check([...load.rows]);
    await deploy(bed, 1, 'pg', postgresFile({ service, volume: { 'x-shoal': { copies: 1, every: '4s' } } }));
    await failOver(bed, pg, load, (name, unit, value) =>
      add(`postgres_${name.replace(/_s$/, '')}`, unit, value),
    );
  } finally {
    await load.stop();
  }
}
