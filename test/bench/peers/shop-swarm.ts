/**
 * examples/shop on Docker Swarm. Swarm's virtual IPs and its routing mesh need IPVS, which test hosts may
 * lack. So services use `dnsrr`, and each host has an nginx on its own port that resolves the app's name anew
 * each second.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { HEAL_MS } from '../../hosts/run.ts';
import { runningOn } from '../engines.ts';
import { untilReady } from './swarm.ts';

const IMAGE = 'shop:swarm';

const NGINX = `server {
  listen 80;
  resolver 127.0.0.11 valid=1s ipv6=off;
  location / {
    set $app app;
    proxy_pass http://$app:8000;
  }
}`;

const ON_FIRST_HOST = { endpoint_mode: 'dnsrr', placement: { constraints: ['node.hostname == h1'] } };
const APP_CHECK = "import urllib.request; urllib.request.urlopen('http://localhost:8000/health')";

/** The shop without its migration. */
export const SERVICES = {
  web: {
    image: 'nginx',
    ports: [{ target: 80, published: 8080, mode: 'host' }],
    configs: [{ source: 'nginx', target: '/etc/nginx/conf.d/default.conf' }],
    deploy: { mode: 'global', endpoint_mode: 'dnsrr' },
  },
  app: {
    image: IMAGE,
    secrets: ['db_password'],
    healthcheck: {
      test: ['CMD', 'python', '-c', APP_CHECK],
      interval: '3s',
      timeout: '10s',
      start_period: '30s',
    },
    deploy: { replicas: 3, endpoint_mode: 'dnsrr' },
  },
  db: {
    image: 'postgres:15',
    environment: { POSTGRES_USER: 'shop', POSTGRES_PASSWORD_FILE: '/run/secrets/db_password' },
    secrets: ['db_password'],
    volumes: ['db:/var/lib/postgresql/data'],
    deploy: ON_FIRST_HOST,
  },
  cache: {
    image: 'redis:7',
    command: 'redis-server --appendonly yes',
    volumes: ['cache:/data'],
    deploy: ON_FIRST_HOST,
  },
};

const MIGRATION = {
  image: IMAGE,
  command: 'python migrate.py',
  secrets: ['db_password'],
  deploy: { endpoint_mode: 'dnsrr', restart_policy: { condition: 'on-failure', delay: '1s' } },
};

export const STACK_FILE = 'swarm.yml';
export const STACK_DEPLOY = ['docker', 'stack', 'deploy', '--resolve-image', 'never', '-c', STACK_FILE];

/** `folder`: a copy of the example. */
export function writeStack(folder: string, services: object): void {
  const stack = {
    version: '3.8',
    services,
    volumes: { db: {}, cache: {} },
    configs: { nginx: { file: './swarm-nginx.conf' } },
    secrets: { db_password: { file: './db_password.txt' } },
  };
  writeFileSync(join(folder, 'swarm-nginx.conf'), NGINX);
  writeFileSync(join(folder, STACK_FILE), JSON.stringify(stack));
}

/** Swarm builds no images, so each host builds its own. */
export async function buildApp(bed: Bed, folder: string, image: string): Promise<void> {
  const options = { cwd: folder, env: { DOCKER_BUILDKIT: '0' } };
  const build = ['docker', 'build', '--network', 'none', '--tag', image, 'app'];
  await Promise.all(bed.hosts().map(async ({ index }) => ok(await bed.exec(index, build, options))));
}

export async function deployShopOnSwarm(bed: Bed, folder: string): Promise<void> {
  writeStack(folder, { ...SERVICES, migrate: MIGRATION });
  await buildApp(bed, folder, IMAGE);
  ok(await bed.exec(1, [...STACK_DEPLOY, 'peer'], { cwd: folder }));
}

/** Waits until all replicas are healthy, and gives the host `index` one of them if it has none. */
export async function spreadShopOnSwarm(bed: Bed, index: number): Promise<void> {
  await untilReady(bed.host(1), bed.hosts().length);
  const scale = async (replicas: number): Promise<void> => {
    ok(await bed.docker(1, 'service', 'scale', '--detach', `peer_app=${replicas}`));
    await until(`Swarm runs ${replicas} replicas`, HEAL_MS, async () => {
      const { stdout } = await bed.docker(
        1,
        'service',
        'ls',
        '--filter',
        'name=peer_app',
        '--format',
        '{{.Replicas}}',
      );
      return stdout.trim() === `${replicas}/${replicas}`;
    });
  };
  await until(`h${index} runs a replica`, HEAL_MS, async () => {
    await scale(3);
    const found = await runningOn(bed.host(index));
    if (found.some(({ Labels }) => Labels['com.docker.swarm.service.name'] === 'peer_app')) return true;
    await scale(2);
    return false;
  });
}
