/**
 * Measures the ways into a service from h1 to a task on h2: its port beside its own address, and its domain
 * beside Caddy and HAProxy set up by hand. All take turns, since a machine's speed drifts. Then counts the
 * requests that changes lose, and times the loss of a host.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Bed, ok, until } from '../hosts/bed.ts';
import { tell } from '../hosts/mesh.ts';
import { startPublicDns } from '../hosts/public/dns.ts';
import { APP_IMAGE, CADDY, CADDY_IMAGE, preparePublicImages } from '../hosts/public/images.ts';
import { visit } from '../hosts/public/visitor.ts';
import { deploy, HEAL_MS, tasksAt } from '../hosts/scenario.ts';
import { selfSigned } from '../self-signed.ts';
import { visitorsAfterLoss } from './entry-dns.ts';
import { lostByShoal, lostBySwarm } from './entry-lost.ts';
import type { Figures } from './figures.ts';
import { shoalWith } from './peers/shoal.ts';

const NAME = 'one.bench.test';
const TURNS = 3;
/** Single turns differ by a third, so one sample of a domain's ratio sums up this many. */
const DOMAIN_TURNS = 14;
const PORTS = { name: 443, caddy: 8443, haproxy: 9443 };
const peer = shoalWith('--network', 'vxlan');
const ONE = `
services:
  web:
    image: ${APP_IMAGE}
    ports: [{ target: 80, published: 8080, mode: ingress }]
    labels: { shoal.host: ${NAME} }
    deploy: { placement: { constraints: [node.hostname == h2] } }
`;

export const entry = (bed: Bed, runs: number, figures: Figures): Promise<void> =>
  withService(bed, async (task, cert) => {
    for (let turn = 0; turn < runs * TURNS; turn++) await comparePort(bed, task, figures);
    for (let run = 0; run < runs; run++) await compareDomain(bed, ['caddy', 'haproxy'], figures);
    await lostByShoal(bed, cert, figures);
    await tell(bed.host(1), 'rm', 'crowd_web');
    await tell(bed.host(1), 'host', 'activate', 'h3');
    await visitorsAfterLoss(bed, 'one_web', figures);
    await peer.down(bed);
    await lostBySwarm(bed, figures);
  });

/** Only the domain beside Caddy. The spread of the runs shows how steady the ratio is. */
export const entryDomain = (bed: Bed, runs: number, figures: Figures): Promise<void> =>
  withService(bed, async () => {
    for (let run = 0; run < runs; run++) await compareDomain(bed, ['caddy'], figures);
  });

async function withService(bed: Bed, work: (task: string, cert: string) => Promise<void>): Promise<void> {
  const first = bed.host(1);
  const dns = await startPublicDns(bed);
  try {
    dns.records.set(NAME, first.address);
    await preparePublicImages(bed);
    await peer.up(bed);
    const own = selfSigned(first.dir, 'DNS:*.bench.test');
    await tell(first, 'domains', 'set', '--image', CADDY_IMAGE);
    await tell(first, 'domains', 'cert', '*.bench.test', own.certFile, own.keyFile);
    await deploy(bed, 1, 'one', ONE);
    const task = (await tasksAt(first))[0]?.address ?? '';
    await startByHand(bed, task, own);
    await work(task, own.cert);
  } finally {
    dns.close();
  }
}

/**
 * Starts Caddy on port 8443 of h1 and HAProxy on 9443, each with the shortest configuration that does the
 * job.
 */
async function startByHand(bed: Bed, task: string, own: ReturnType<typeof selfSigned>): Promise<void> {
  const { dir, address } = bed.host(1);
  const files = {
    Caddyfile: `{\nadmin off\nauto_https off\n}\n${NAME}:8443 {\ntls ${own.certFile} ${own.keyFile}\nreverse_proxy ${task}:80\n}\n`,
    'haproxy.cfg': `listen web\n mode http\n bind :9443 ssl crt both.pem\n server one ${task}:80\n`,
    'both.pem': own.cert + own.key,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  const script = 'cd "$0"; exec >/dev/null 2>&1; HOME=$0 "$1" run & haproxy -f haproxy.cfg &';
  ok(await bed.exec(1, ['sh', '-c', script, dir, CADDY]));
  for (const port of Object.values(PORTS))
    await until(`port ${port} answers`, HEAL_MS, () =>
      visit(address, `https://${NAME}:${port}`, { ca: own.cert }).catch(() => null),
    );
}

async function measure(
  bed: Bed,
  figures: Figures,
  way: string,
  url: string,
  flags: string[],
): Promise<number> {
  const told = ok(await bed.exec(1, ['wrk', '-t1', '-c16', '--latency', ...flags, url]));
  if (told.includes('Non-2xx')) throw new Error(`${url} answers with errors`);
  const rate = Number(/Requests\/sec: +([\d.]+)/.exec(told)?.[1]);
  const [, p99, unit] = /99% +([\d.]+)(\w+)/.exec(told) ?? [];
  figures.add(way, '1/s', rate);
  figures.add(`${way}_p99`, 'ms', Number(p99) * (unit === 'us' ? 0.001 : unit === 's' ? 1000 : 1));
  return rate;
}

async function comparePort(bed: Bed, task: string, figures: Figures): Promise<void> {
  const kinds = { requests: ['-d2'], connections: ['-d2', '-H', 'Connection: close'] };
  for (const [kind, flags] of Object.entries(kinds)) {
    const port = await measure(bed, figures, `${kind}_port`, `http://${NAME}:8080/`, flags);
    const direct = await measure(bed, figures, `${kind}_direct`, `http://${task}/`, flags);
    figures.add(`${kind}_port_vs_direct`, 'ratio', port / direct);
  }
}

async function compareDomain(bed: Bed, others: (keyof typeof PORTS)[], figures: Figures): Promise<void> {
  const ways = ['name' as const, ...others];
  const urlOf = (way: keyof typeof PORTS): string => `https://${NAME}:${PORTS[way]}/`;
  const sums = { name: 0, caddy: 0, haproxy: 0 };
  // This warms up the task and the proxies.
  for (const way of ways) ok(await bed.exec(1, ['wrk', '-t1', '-c16', '-d1', urlOf(way)]));
  for (let turn = 0; turn < DOMAIN_TURNS; turn++) {
    for (const way of ways) sums[way] += await measure(bed, figures, `requests_${way}`, urlOf(way), ['-d1']);
    ways.reverse();
  }
  for (const other of others) figures.add(`requests_name_vs_${other}`, 'ratio', sums.name / sums[other]);
}
