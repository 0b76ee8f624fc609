// Who gets which traffic on real hosts: multicast (rule L12), unhealthy replicas (rule E26), and containers
// that have gone (rule L13).
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { NODE } from '../../hosts/agent.ts';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { inNetworkOf, startClient } from '../../hosts/clients.ts';
import { type Container, containersOf, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { APP_IMAGE, CADDY_IMAGE, preparePublicImages } from '../../hosts/public/images.ts';
import { open, visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { namesFrom } from '../../hosts/reach.ts';
import { deploy, HEAL_MS, mesh, tasksAt } from '../../hosts/scenario.ts';
import { selfSigned } from '../../self-signed.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 1) }, (_, at) => at + 1);
const NETWORKS = ['a', 'b', 'c', 'd'];
const on = (host: number): string => `deploy: { placement: { constraints: [node.hostname == h${host}] } }`;
const SHOP = `
services:
  client: { image: ${BUSYBOX_IMAGE}, ${on(1)} }
  one: { image: ${APP_IMAGE}, ports: [{ target: 80, published: 8081, mode: ingress }], stop_grace_period: 1s, ${on(2)} }
  slow: { image: ${APP_IMAGE}, ports: [{ target: 80, published: 8082, mode: ingress }], stop_signal: SIGCONT, ${on(1)} }
  web:
    image: ${APP_IMAGE}
    ports: ["8080:80"]
    labels: { shoal.host: "shop.test:80, shop.test:50051/shop.Orders" }
    healthcheck: { test: [CMD, /busybox, test, "!", -e, /sick], interval: 2s, retries: 1 }
    x-shoal: { unhealthy: keep }
    deploy: { replicas: 2 }
`;
/** The time that the manual gives all paths to leave an unhealthy replica. */
const PROMISED_MS = 10_000;

let bed: Bed;
let dns: PublicDns;
let ca: string;

const poll = <T>(read: () => T | Promise<T>) => expect.poll(read, { timeout: HEAL_MS, interval: 500 });
const taskOf = async (service: string): Promise<Container> => (await running(bed, service))[0]!;
const times = <T>(length: number, make: () => Promise<T>) => Promise.all(Array.from({ length }, make));

/** Lets the containers talk, and returns a function that lists who has heard whom. */
async function startHearers(name: string, containers: Container[]): Promise<() => string[]> {
  const file = join(bed.host(1).dir, name);
  writeFileSync(file, '');
  const program = [NODE, join(import.meta.dirname, 'hearer.ts')];
  for (const [at, container] of containers.entries())
    await inNetworkOf(bed, container, '"$@" >/dev/null 2>&1 &', ...program, `c${at}`, file);
  return () => readFileSync(file, 'utf8').split('\n').filter(Boolean).sort();
}

async function startPlain(members: string[][]): Promise<Container[]> {
  const ids: string[] = [];
  for (const networks of members) {
    const flags = networks.map((network) => `--network=plain-${network}`);
    ids.push(ok(await bed.docker(1, 'run', '--detach', ...flags, BUSYBOX_IMAGE)));
  }
  onTestFinished(async () => void (await bed.docker(1, 'rm', '--force', ...ids)));
  const all = await containersOf(bed);
  return ids.map((id) => all.find((one) => one.id === id)!);
}

async function startTasks(stack: string, members: string[][]): Promise<Container[]> {
  const services = members.map(
    (networks, at) => `c${at}: { image: ${BUSYBOX_IMAGE}, networks: [${networks}], ${on(1)} }`,
  );
  const networks = NETWORKS.map((name) => `${name}: {}`);
  await deploy(bed, 1, stack, `services: { ${services} }\nnetworks: { ${networks} }`);
  onTestFinished(async () => void (await tell(bed.host(1), 'stack', 'rm', stack)));
  return Promise.all(members.map((_, at) => taskOf(`${stack}_c${at}`)));
}

/** Returns a function that begins a gRPC call through the proxy of h1, and leaves it open. */
function grpcClient() {
  const session = connect('https://shop.test', { host: bed.host(1).address, servername: 'shop.test', ca });
  onTestFinished(() => session.destroy());
  const headers = { ':method': 'POST', ':path': '/shop.Orders/Echo', 'content-type': 'application/grpc' };
  return async () => {
    const stream = session.request(headers).on('error', () => undefined);
    stream.resume().write('one');
    const [answer] = await once(stream, 'response');
    return { stream, task: String(answer.task) };
  };
}

/** Lists for each path the tasks that answer new requests. */
async function reachedTasks(call: ReturnType<typeof grpcClient>) {
  const client = await taskOf('shop_client');
  const inside = async (name: string): Promise<string[]> => {
    const script = `for to; do printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 9 $to 80 | tail -n 1; echo; done`;
    const addresses = await namesFrom(bed, client, name);
    const answers = ok(await bed.docker(1, 'exec', client.id, 'sh', '-c', script, 'sh', ...addresses));
    return answers.split('\n').map((line) => JSON.parse(line).task);
  };
  const outside = async (url: string): Promise<string[]> => {
    const answers = await Promise.all(
      bed.hosts().map(({ address }) => times(8, () => visit(address, url, { ca }))),
    );
    return answers.flat().map(({ text }) => JSON.parse(text).task);
  };
  const calls = await times(32, call);
  for (const { stream } of calls) stream.end();
  const paths = {
    name: await inside('tasks.web'),
    vip: await inside('web'),
    port: await outside('http://shop.test:8080/'),
    http: await outside('https://shop.test/'),
    grpc: calls.map(({ task }) => task),
  };
  return Object.fromEntries(Object.entries(paths).map(([path, tasks]) => [path, [...new Set(tasks)].sort()]));
}

const everywhere = (...tasks: string[]) => ({
  name: tasks,
  vip: tasks,
  port: tasks,
  http: tasks,
  grpc: tasks,
});

describe.skipIf(!ready.ok)('traffic', () => {
  beforeAll(async () => {
    bed = await mesh('long-traffic', 2, { isEncrypted: true });
    dns = await startPublicDns(bed);
    dns.records.set('shop.test', bed.host(1).address);
    await preparePublicImages(bed);
    const own = selfSigned(bed.host(1).dir, 'DNS:shop.test');
    ca = own.cert;
    await tell(bed.host(1), 'domains', 'set', '--image', CADDY_IMAGE);
    await tell(bed.host(1), 'domains', 'cert', 'shop.test', own.certFile, own.keyFile);
    await deploy(bed, 1, 'shop', SHOP);
    for (const name of NETWORKS) ok(await bed.docker(1, 'network', 'create', `plain-${name}`));
  });
  afterAll(async () => {
    dns?.close();
    await bed?.down();
  });

  it('reaches no unhealthy replica by any path, while gRPC streams are open', async () => {
    for (const { address } of bed.hosts())
      await poll(async () => (await visit(address, 'https://shop.test/', { ca })).status).toBe(200);
    const call = grpcClient();
    await poll(() => reachedTasks(call)).toEqual(everywhere('web.1', 'web.2'));
    const streams = await times(32, call);
    const sick = (await running(bed, 'shop_web')).find(({ task }) => task === 'shop_web.2')!;
    ok(await bed.docker(sick.host, 'exec', sick.id, '/busybox', 'touch', '/sick'));
    await poll(async () => (await tasksAt(bed.host(1))).map(({ state }) => state)).toContain('unhealthy');
    await sleep(PROMISED_MS);
    expect(await reachedTasks(call)).toEqual(everywhere('web.1'));
    const outcomes = streams.map(({ task, stream }) => `${task} ${stream.closed ? 'ended' : 'open'}`);
    expect(new Set(outcomes)).toEqual(new Set(['web.1 open', 'web.2 ended']));
    ok(await bed.docker(sick.host, 'exec', sick.id, '/busybox', 'rm', '/sick'));
    await poll(() => reachedTasks(call)).toEqual(everywhere('web.1', 'web.2'));
  });

  it.each(SEEDS)('to groups is heard as with plain Docker, on the networks of seed %i', async (seed) => {
    const random = createRandom(seed);
    const anyNetwork = (): string => NETWORKS[randomBelow(random, NETWORKS.length)]!;
    const members = [1, 1, 1, 2, 2].map((length) => [...new Set(Array.from({ length }, anyNetwork))]);
    const plain = await startHearers(`plain${seed}`, await startPlain(members));
    const ours = await startHearers(`ours${seed}`, await startTasks(`hear${seed}`, members));
    expect(plain()).not.toEqual([]);
    await poll(ours).toEqual(plain());
    // Frames that must not arrive get a few more rounds.
    await sleep(1_000);
    expect(ours()).toEqual(plain());
  });

  it('from a removed service arrives until its container has ended', async () => {
    const answer = textOf(await open(bed.host(1).address, 'http://shop.test:8082/slow', { ca }));
    await tell(bed.host(1), 'rm', 'shop_slow');
    expect(await answer).toBe('first\nlast\n');
  });

  it('to a container that has gone without a last packet is reset', async () => {
    const request = 'GET /stream HTTP/1.1\r\nHost: any\r\n\r\n';
    const inside = await taskOf('shop_client');
    const [vip = ''] = await namesFrom(bed, inside, 'one');
    const clients = await Promise.all([
      ...bed.hosts().map(({ address }) => startClient(bed, null, address, '8081', request)),
      startClient(bed, inside, vip, '80', request),
    ]);
    for (const { stop } of clients) onTestFinished(stop);
    const outcomes = () => clients.map(({ notes }) => notes().at(-1)?.[0]);
    await poll(outcomes).toEqual(clients.map(() => 'open'));
    const mute =
      'table ip mute { chain out { type filter hook output priority 0; tcp flags & (fin | rst) != 0 drop; }; }';
    await inNetworkOf(bed, await taskOf('shop_one'), 'nft "$1"', mute);
    await tell(bed.host(1), 'scale', 'shop_one=0');
    await poll(outcomes).toEqual(clients.map(() => 'ECONNRESET'));
  });
});
