/**
 * examples/shop on Docker Swarm. Swarm's virtual IPs and its routing mesh need IPVS, which test hosts may lack. So services use
 * `dnsrr`, and each host has an nginx on its own port that resolves the app's name anew each second.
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

const STACK = `version: "3.8"
services:
  web:
    image: nginx
    ports: [{target: 80, published: 8080, mode: host}]
    configs: [{source: nginx, target: /etc/nginx/conf.d/default.conf}]
    deploy: {mode: global, endpoint_mode: dnsrr}
  app:
    image: ${IMAGE}
    secrets: [db_password]
    healthcheck:
      test: [CMD, python, -c, "import urllib.request; urllib.request.urlopen('http://localhost:8000/health')"]
      interval: 3s
      timeout: 10s
      start_period: 30s
    deploy: {replicas: 3, endpoint_mode: dnsrr}
  migrate:
    image: ${IMAGE}
    command: python migrate.py
    secrets: [db_password]
    deploy: {endpoint_mode: dnsrr, restart_policy: {condition: on-failure, delay: 1s}}
  db:
    image: postgres:15
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD_FILE: /run/secrets/db_password}
    secrets: [db_password]
    deploy: &first {endpoint_mode: dnsrr, placement: {constraints: [node.hostname == h1]}}
  cache:
    image: redis:7
    command: redis-server --appendonly yes
    deploy: *first
configs:
  nginx: {file: ./swarm-nginx.conf}
secrets:
  db_password: {file: ./db_password.txt}
`;

/** `folder`: a copy of the example. Swarm builds no images, so each host builds its own. */
export async function deployShopOnSwarm(bed: Bed, folder: string): Promise<void> {
  writeFileSync(join(folder, 'swarm-nginx.conf'), NGINX);
  writeFileSync(join(folder, 'swarm.yml'), STACK);
  const options = { cwd: folder, env: { DOCKER_BUILDKIT: '0' } };
  const build = ['docker', 'build', '--network', 'none', '--tag', IMAGE, 'app'];
  await Promise.all(bed.hosts().map(async ({ index }) => ok(await bed.exec(index, build, options))));
  const deploy = [
    'docker',
    'stack',
    'deploy',
    '--resolve-image',
    'never',
    '--compose-file',
    'swarm.yml',
    'peer',
  ];
  ok(await bed.exec(1, deploy, options));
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
