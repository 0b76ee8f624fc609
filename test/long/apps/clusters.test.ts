// Real clusters come through updates: etcd keeps its quorum, Redis Cluster its addresses, and HAProxy follows
// SRV records.
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { copyExample } from '../../hosts/apps/examples.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import { type Bed, ok, type Result } from '../../hosts/bed.ts';
import { type Container, happeningsOf, running } from '../../hosts/containers.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { startVisitors, visit } from '../../hosts/public/visitor.ts';
import { restore } from '../../hosts/restore.ts';
import { deploy, HEAL_MS, idsOf, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const WAIT = { timeout: HEAL_MS, interval: 500 };
const ETCD = ['etcd_etcd1', 'etcd_etcd2', 'etcd_etcd3'];
const REDIS = ['redis_node1', 'redis_node2', 'redis_node3'];
/** Each of these keys belongs to another node of Redis. */
const KEYS = ['a', 'b', 'c'];
const IN_TURNS = ['die', 'start', 'die', 'start', 'die', 'start'];

const ETCD_CLIENT = `
services:
  client:
    image: quay.io/coreos/etcd:v3.4.23
    command: [sleep, 1d]
    stop_signal: SIGKILL
    environment: {ETCDCTL_ENDPOINTS: "etcd1:2379,etcd2:2379,etcd3:2379"}
`;

const redisCluster = (megabytes: number): string => `
x-node: &node
  image: redis:7
  command: redis-server --cluster-enabled yes --cluster-node-timeout 5000 --appendonly yes --maxmemory ${megabytes}mb
services:
  node1: {<<: *node, volumes: ["data1:/data"]}
  node2: {<<: *node, volumes: ["data2:/data"]}
  node3: {<<: *node, volumes: ["data3:/data"]}
volumes: {data1: {}, data2: {}, data3: {}}
`;

/** HAProxy has neither health checks nor retries here, so only DNS keeps it away from a task that stops. */
const balanced = (release: number, replicas: number): string => `
services:
  app:
    image: ${WEB_IMAGE}
    environment: {PORT: 8000, RELEASE: ${release}}
    deploy: {replicas: ${replicas}}
  proxy:
    image: haproxy:2.6
    ports: [{ target: 8080, published: 8080, mode: ingress }]
    configs: [{source: proxy, target: /usr/local/etc/haproxy/haproxy.cfg}]
    deploy: {placement: {constraints: [node.hostname == h1]}}
configs:
  proxy:
    content: |
      global
        maxconn 100
      resolvers mesh
        parse-resolv-conf
        accepted_payload_size 8192
      listen app
        mode http
        bind :8080
        balance roundrobin
        retries 0
        timeout connect 10s
        timeout client 30s
        timeout server 30s
        server-template app 6 _8000._tcp.app resolvers mesh init-addr none
`;

interface Step {
  what: 'die' | 'start' | 'join';
  at: number;
}

let bed: Bed;

const containersOf = async (services: string[]): Promise<Container[]> =>
  (await Promise.all(services.map((service) => running(bed, service)))).flat();

const inside = ({ host, id }: Container, ...argv: string[]): Promise<Result> =>
  bed.docker(host, 'exec', id, ...argv);

async function addressOf({ host, id }: Container): Promise<string> {
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
  return ok(await bed.docker(host, 'inspect', '--format', format, id));
}

/** Lists the starts and ends of the services' containers, as the engines saw them. */
async function startsAndEnds(services: string[], sinceMs: number): Promise<Step[]> {
  const tasks = services.map((service) => `${service}.1`);
  return (await happeningsOf(bed, sinceMs)).filter(({ task }) => tasks.includes(task));
}

/** Finds when a member of etcd was back in the cluster. It logs this line once a quorum has accepted it. */
async function joinOf({ host, id }: Container): Promise<Step> {
  const { stdout, stderr } = await bed.docker(host, 'logs', '--timestamps', id);
  const time = /^(\S+) .*ready to serve client requests/m.exec(stdout + stderr)?.[1];
  if (time === undefined) throw new Error(`the member on h${host} has not joined:\n${stdout}${stderr}`);
  return { what: 'join', at: Date.parse(time) };
}

const inOrder = (steps: Step[]): string[] =>
  steps.toSorted((one, other) => one.at - other.at).map(({ what }) => what);

/**
 * Writes keys to etcd until `action` ends. Each gets a second try, since a member that stops may drop the
 * request in flight.
 */
async function writeDuring(client: Container, action: Promise<void>) {
  const written: string[] = [];
  const failed: string[] = [];
  let isOver = false;
  const keepWriting = async (): Promise<void> => {
    for (let count = 0; !isOver; count++) {
      const key = `order/${count}`;
      const put = `etcdctl put ${key} paid`;
      const { code, stderr } = await inside(client, 'sh', '-c', `${put} || ${put}`);
      if (code === 0) written.push(key);
      else failed.push(stderr);
      await pause(500);
    }
  };
  const ended = action.finally(() => {
    isOver = true;
  });
  await Promise.all([ended, keepWriting()]);
  return { written, failed };
}

/** Waits until each node of Redis calls the cluster healthy, and has a link to all nodes. */
async function untilRedisIsWhole(nodes: Container[]): Promise<void> {
  for (const node of nodes) {
    const ask = async (what: string) => (await inside(node, 'redis-cli', 'cluster', what)).stdout;
    await expect.poll(async () => (await ask('nodes')).match(/master - .* connected/g), WAIT).toHaveLength(3);
    await expect.poll(() => ask('info'), WAIT).toContain('cluster_state:ok');
  }
}

/** Waits until HAProxy spreads requests over exactly the app's containers, and returns their ids. */
async function untilBalanced(replicas: number): Promise<string[]> {
  await expect.poll(() => running(bed, 'web_app'), WAIT).toHaveLength(replicas);
  const ids = idsOf(await running(bed, 'web_app'));
  const answering = async (): Promise<string[]> => {
    const visits = Array.from({ length: 12 }, () =>
      visit(bed.host(1).address, 'http://web.test:8080/cgi-bin/host'),
    );
    const names = (await Promise.all(visits)).map(({ text }) => text.trim());
    return [...new Set(names)].toSorted();
  };
  await expect.poll(answering, WAIT).toEqual(ids);
  return ids;
}

describe.skipIf(!available().ok)('on three hosts', () => {
  beforeAll(async () => {
    bed = await mesh('long-clusters', 3, { apps: ['etcd', 'redis'] });
    await loadApps(['haproxy'], [bed.host(1).dockerSocket]);
  });
  beforeEach(() => restore(bed));
  afterAll(() => bed?.down());

  it('etcd as three services keeps its quorum through a deploy', async () => {
    const example = copyExample(bed, 'etcd');
    example.edit('compose.yml', '\nservices:\n', ETCD_CLIENT);
    await example.deploy();
    const [client] = await running(bed, 'etcd_client');

    const since = Date.now();
    example.edit('compose.yml', '&cluster\n', '&cluster\n  ETCD_SNAPSHOT_COUNT: 5000\n');
    const { written, failed } = await writeDuring(client!, example.deploy());

    // etcdctl waits through a short outage, so only this order proves that two members were always there.
    const members = await containersOf(ETCD);
    const ends = (await startsAndEnds(ETCD, since)).filter(({ what }) => what === 'die');
    const joins = await Promise.all(members.map(joinOf));
    expect(inOrder([...ends, ...joins])).toEqual(['die', 'join', 'die', 'join', 'die', 'join']);
    expect(failed).toEqual([]);
    for (const member of members) {
      expect(ok(await inside(member, 'env'))).toContain('ETCD_SNAPSHOT_COUNT=5000');
      const keys = ok(await inside(member, 'etcdctl', 'get', '--prefix', 'order/', '--keys-only'));
      expect(keys.split(/\s+/)).toEqual(written.toSorted());
    }
  });

  it('a Redis Cluster survives three updates, one of them with --allow-downtime', async () => {
    await deploy(bed, 1, 'redis', redisCluster(64));
    const first = await containersOf(REDIS);
    const addresses = await Promise.all(first.map(addressOf));
    const peers = ['node1:6379', 'node2:6379', 'node3:6379'];
    ok(await inside(first[0]!, 'redis-cli', '--cluster', 'create', ...peers, '--cluster-yes'));
    await untilRedisIsWhole(first);
    for (const key of KEYS)
      expect(ok(await inside(first[0]!, 'redis-cli', '-c', 'set', key, '64'))).toBe('OK');

    const update = async (megabytes: number, ...flags: string[]): Promise<string[]> => {
      const since = Date.now();
      await deploy(bed, 1, 'redis', redisCluster(megabytes), ...flags);
      const nodes = await containersOf(REDIS);
      expect(await Promise.all(nodes.map(addressOf))).toEqual(addresses);
      await untilRedisIsWhole(nodes);
      for (const key of KEYS)
        expect(ok(await inside(nodes[0]!, 'redis-cli', '-c', 'incr', key))).toBe(`${megabytes}`);
      return inOrder(await startsAndEnds(REDIS, since));
    };
    expect(await update(65)).toEqual(IN_TURNS);
    // Nodes that restart together can find each other only at the addresses that they have stored.
    expect(await update(66, '--allow-downtime')).toHaveLength(IN_TURNS.length);
    expect(await update(67)).toEqual(IN_TURNS);
  });

  it('HAProxy follows the SRV records of an unpublished port through an update', async () => {
    await deploy(bed, 1, 'web', balanced(1, 2));
    const before = await untilBalanced(2);
    const proxy = idsOf(await running(bed, 'web_proxy'));

    const visitors = startVisitors([bed.host(1).address], 'http://web.test:8080/', {
      pauseMs: 50,
      page: 'shoal web',
    });
    onTestFinished(async () => void (await visitors.stop()));
    await deploy(bed, 1, 'web', balanced(2, 3));
    const after = await untilBalanced(3);
    const { asked, failed } = await visitors.stop();

    expect(after.filter((id) => before.includes(id))).toEqual([]);
    expect(idsOf(await running(bed, 'web_proxy'))).toEqual(proxy);
    expect(asked).toBeGreaterThan(0);
    expect(failed).toEqual([]);
  });
});
