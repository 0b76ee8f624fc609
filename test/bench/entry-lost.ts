/**
 * Counts the requests that fail while 20 replicas are updated, with shoal and with Swarm, and while shoal
 * drains a host and scales down.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Bed, ok, until } from '../hosts/bed.ts';
import { running } from '../hosts/containers.ts';
import { tell } from '../hosts/mesh.ts';
import { APP_IMAGE, CADDY_IMAGE } from '../hosts/public/images.ts';
import { startVisitors, visit } from '../hosts/public/visitor.ts';
import { deploy, HEAL_MS } from '../hosts/scenario.ts';
import type { Figures } from './figures.ts';
import { swarm } from './peers/swarm.ts';

const REQUESTS = 10_000;
const CHANGE_MS = 900_000;
const NAME = 'crowd.bench.test';
const CROWD = `
version: "3.8"
services:
  web:
    image: ${APP_IMAGE}
    healthcheck: { test: [CMD, /busybox, wget, -qO-, "http://127.0.0.1/"], interval: 5s }
    deploy:
      replicas: 20
      update_config: { parallelism: 4, order: start-first }
`;
/**
 * Swarm's own balancer needs IPVS, which not every kernel has. So Caddy asks Swarm's DNS for the tasks each
 * second.
 */
const CADDYFILE =
  ':81 {\nreverse_proxy {\ndynamic a tasks.web 80 {\nrefresh 1s\n}\nlb_try_duration 15s\n}\n}\n';
const swarmProxy = (dir: string): string => `      endpoint_mode: dnsrr
  proxy:
    image: ${CADDY_IMAGE}
    command: [caddy, run, --config, /Caddyfile]
    volumes: ["${dir}/swarm.Caddyfile:/Caddyfile"]
    ports: [{ target: 81, published: 81, mode: host }]
    deploy: { mode: global, endpoint_mode: dnsrr }
`;

type Way = [figure: string, url: string, options: { ca?: string; keepAlive?: boolean }];

async function countLost(
  bed: Bed,
  figures: Figures,
  ways: Way[],
  change: () => Promise<unknown>,
): Promise<void> {
  const addresses = bed.hosts().map(({ address }) => address);
  for (const address of addresses)
    for (const [, url, options] of ways)
      await until(
        `${url} answers`,
        HEAL_MS,
        async () => (await visit(address, url, options).catch(() => null))?.status === 200,
      );
  const all = ways.map(([figure, url, options]) => ({
    figure,
    ...startVisitors(addresses, url, { ...options, pauseMs: 5 }),
  }));
  const times = [new Date().toISOString()];
  try {
    await change();
    times.push(new Date().toISOString());
    await until('enough requests', CHANGE_MS, () => all.every(({ seen }) => seen.asked >= REQUESTS));
  } finally {
    await Promise.all(all.map(({ stop }) => stop()));
  }
  for (const { figure, seen } of all) {
    for (const failure of seen.failed)
      console.error(`${figure}: ${failure} (the change: ${times.join(' to ')})`);
    figures.add(figure, 'requests', seen.failed.length);
    figures.add(`${figure}_of`, 'requests', seen.asked);
  }
}

export async function lostByShoal(bed: Bed, ca: string, figures: Figures): Promise<void> {
  await deploy(
    bed,
    1,
    'crowd',
    `${CROWD}    ports: ["8081:80"]\n    labels: { shoal.host: ${NAME} }\n`,
    '--timeout',
    '15m',
  );
  const changes = [
    ['update', 'update --force crowd_web', 20],
    ['drain', 'host drain h3', 20],
    ['scale', 'scale crowd_web=2', 2],
  ] as const;
  for (const [name, line, replicas] of changes) {
    const ways: Way[] = [
      [`${name}_failed`, `https://${NAME}/`, { ca }],
      [`${name}_failed_port`, `http://${NAME}:8081/`, { keepAlive: false }],
    ];
    await countLost(bed, figures, ways, async () => {
      await tell(bed.host(1), ...line.split(' '), '--timeout', '15m');
      await until(
        'old tasks are gone',
        CHANGE_MS,
        async () => (await running(bed, 'crowd_web')).length === replicas,
      );
    });
  }
}

export async function lostBySwarm(bed: Bed, figures: Figures): Promise<void> {
  const { dir } = bed.host(1);
  writeFileSync(join(dir, 'swarm.Caddyfile'), CADDYFILE);
  const docker = async (line: string, input?: string) =>
    ok(await bed.exec(1, ['docker', ...line.split(' ')], { input, timeoutMs: CHANGE_MS }));
  await swarm.up(bed);
  await docker('stack deploy --resolve-image never -c - peer', CROWD + swarmProxy(dir));
  await until('20 tasks of Swarm', CHANGE_MS, async () => (await docker('service ls')).includes('20/20'));
  await countLost(bed, figures, [['update_failed_swarm', `http://${NAME}:81/`, {}]], () =>
    docker('service update --quiet --force --no-resolve-image peer_web'),
  );
}
