// Hosts of an earlier release and today's in one mesh, from the upgrade of the first agent to that of the last.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import { containersOf, happeningsOf, running } from '../../hosts/containers.ts';
import { fetchFrom, namesFrom, placed } from '../../hosts/reach.ts';
import * as scene from '../../hosts/scenario.ts';
import { skewAt, OLD as TODAY } from '../../hosts/upgrade.ts';
import { prepareRelease, type Release, shoalOf, treeOf } from './released.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: a mesh with hosts of release 0.2, because ${ready.why}`);
const ready03 = await prepareRelease('0.3.0');
if (!ready03.ok) console.warn(`left out: a mesh with hosts of release 0.3.0, because ${ready03.why}`);

const STACK = `
services:
  web:
    image: shoal/web:test
    stop_grace_period: 1s
    deploy: { replicas: 3 }
  client:
    image: shoal/web:test
    stop_grace_period: 1s
    deploy: { mode: global }
`;

const KEPT = `
services:
  db:
    image: shoal/web:test
    hostname: db
    volumes: ["data:/data"]
    secrets: [password]
    ports: ["8080:80"]
    healthcheck: { test: [CMD, "true"], interval: 2s, timeout: 30s }
    deploy: { placement: { constraints: [node.hostname == h2] } }
volumes: { data: }
secrets: { password: { external: true } }
`;

/** Two volumes with standbys. `where` gives the constraint for the service that begins on this host. */
function standbyStack(where: (host: string) => string): string {
  const each = (value: (host: string) => object) => ({ h1: value('h1'), h2: value('h2') });
  return JSON.stringify({
    services: each((host) => ({
      image: 'shoal/web:test',
      volumes: [`${host}:/data`],
      deploy: { placement: { constraints: [`node.hostname ${where(host)}`] } },
    })),
    volumes: each(() => ({ 'x-shoal': { copies: 1, every: '3s' } })),
  });
}

let bed: Bed;
let release: Release;
const upgraded = new Set<number>();

/** Runs the command line of the version that the host's agent has. */
const shoal = async (index: number, args: string[], input = ''): Promise<string> =>
  ok(await bed.exec(index, [upgraded.has(index) ? 'shoal' : shoalOf(release), ...args], { input }));
const deploy = (index: number, stack: string, compose: string): Promise<string> =>
  shoal(index, ['deploy', '--timeout', '170s', '-f', '-', stack], compose);

const runningIds = async (): Promise<string[]> =>
  scene.idsOf((await containersOf(bed)).filter((one) => one.running));

/** Waits until the client on each live host finds three addresses of `web`, and each of them answers it. */
const untilConnected = (stack: string): Promise<unknown> =>
  until(`the clients of ${stack} reach web by its name`, scene.HEAL_MS, async () => {
    const [clients, webs] = [await running(bed, `${stack}_client`), await running(bed, `${stack}_web`)];
    if (clients.length !== scene.live(bed).length || webs.length !== 3) return false;
    const reached = clients.map(async (container) => {
      const client = await placed(bed, container);
      const addresses = await namesFrom(bed, container, 'web').catch(() => []);
      const seen = await Promise.all(addresses.map((address) => fetchFrom(bed, client, address)));
      return seen.length === 3 && seen.every((address) => address === client.address);
    });
    return (await Promise.all(reached)).every(Boolean);
  });

/** Gives a host another agent, and checks that no container of any host starts or ends for it. */
async function replaceAgent(index: number, by: 'today' | 'release', stacks: string[]): Promise<void> {
  const [before, since] = [await runningIds(), Date.now()];
  await bed.stopAgent(index);
  if (by === 'today') upgraded.add(index);
  else upgraded.delete(index);
  await bed.startAgent(index, by === 'today' ? {} : { tree: treeOf(release) });
  const host = bed.host(index);
  await until(
    'it is ready',
    scene.HEAL_MS,
    async () => (await scene.api(host).call('GET /ping', {})).data.ready,
  );
  await scene.untilAllAlive(bed);
  for (const stack of stacks) await untilConnected(stack);
  expect(await deploy(index, 'kept', KEPT)).toContain('unchanged');
  expect(await happeningsOf(bed, since)).toEqual([]);
  expect(await runningIds()).toEqual(before);
}

/** Raises three hosts of a release, with the stacks `kept` and `shop`. */
async function raiseMesh(name: Release): Promise<void> {
  release = name;
  upgraded.clear();
  bed = await raiseBed({ name: `e2e-mixed-${process.pid}`, hosts: 3 });
  await prepareImages(bed);
  await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index, { tree: treeOf(release) })));
  await shoal(1, ['init']);
  for (const index of [2, 3]) await shoal(index, ['join', await shoal(1, ['invite'])]);
  await scene.untilAllAlive(bed);
  await shoal(1, ['secret', 'set', 'password', '-'], 'opensesame');
  await deploy(1, 'kept', KEPT);
  await deploy(1, 'shop', STACK);
  await untilConnected('shop');
}

describe.skipIf(!ready.ok)('a mesh of release 0.2', () => {
  beforeAll(() => raiseMesh('0.2'));
  afterAll(() => bed?.down());

  it('takes the upgrade of one agent, and both versions say that the hosts differ', async () => {
    await replaceAgent(1, 'today', ['shop']);
    expect(await skewAt(bed.host(1))).toBe(
      `agents differ in version: ${TODAY}: h1; 0.2 (prints 0.1.0): h2, h3`,
    );
    expect(await shoal(2, ['version'])).toMatch(/agents differ in version: \S+: h1; 0\.1\.0: h2, h3/);
    expect(await shoal(1, ['version'])).toContain('at level 0');
    expect(await shoal(1, ['doctor', '--network'])).toContain('run `shoal host upgrade h2 h3`');
  });

  it('runs a stack that either version deploys, and connects its tasks across versions', async () => {
    for (const [index, stack] of [
      [1, 'new'],
      [2, 'old'],
    ] as const) {
      await deploy(index, stack, STACK);
      await untilConnected(stack);
    }
  });

  it("updates a service that the other version has deployed, and runs commands in the other's tasks", async () => {
    for (const [index, stack] of [
      [2, 'new'],
      [1, 'old'],
    ] as const) {
      await shoal(index, ['update', '--timeout', '170s', `${stack}_web`, '--env', `BY=h${index}`]);
      await untilConnected(stack);
      for (const { host, id } of await running(bed, `${stack}_web`))
        expect(ok(await bed.docker(host, 'exec', id, 'sh', '-c', 'echo $BY'))).toBe(`h${index}`);
      expect(await shoal(index, ['exec', `${stack}_client.h${3 - index}`, 'echo', 'here'])).toBe('here');
    }
    await shoal(1, ['rm', 'old_web', 'old_client']);
  });

  it.each([
    { index: 3, version: '0.2' },
    { index: 1, version: 'today' },
  ])('replaces the tasks of a lost host of $version, and takes the host back', async ({ index }) => {
    const webs = [...(await running(bed, 'shop_web')), ...(await running(bed, 'new_web'))];
    expect(webs.map(({ host }) => host)).toContain(index);
    await bed.kill(index);
    for (const stack of ['shop', 'new']) await untilConnected(stack);
    await bed.raise(index);
    await scene.untilAllAlive(bed);
    for (const stack of ['shop', 'new']) await untilConnected(stack);
  });

  it('replaces no container when one agent goes back to 0.2, or when all are upgraded', async () => {
    const before = await runningIds();
    await replaceAgent(1, 'release', ['shop', 'new']);
    for (const index of [2, 3, 1]) await replaceAgent(index, 'today', ['shop', 'new']);
    expect(await skewAt(bed.host(3))).toBe('all 3 hosts run the same version');
    expect(await shoal(3, ['version'])).toMatch(/at level [1-9]/);
    expect(await shoal(3, ['exec', 'kept_db', 'cat', '/run/secrets/password'])).toBe('opensesame');
    expect(await runningIds()).toEqual(before);
  });
});

describe.skipIf(!ready03.ok)('a mesh of release 0.3.0', () => {
  /** Waits until h1 and h2 each have a new standby of the other's volume. */
  function untilCopied(): Promise<unknown> {
    const since = Date.now();
    return until('both standbys are new', scene.HEAL_MS, async () => {
      const { data } = await scene.api(bed.host(1)).call('GET /volumes', {});
      const copies = data.flatMap(({ standby }) => standby?.copies ?? []);
      const fresh = copies.filter(({ takenAt }) => Date.parse(takenAt ?? '') > since).map(({ host }) => host);
      return fresh.includes('h1') && fresh.includes('h2');
    });
  }

  beforeAll(async () => {
    await raiseMesh('0.3.0');
    for (const where of [(host: string) => `== ${host}`, () => '!= h3'])
      await deploy(1, 'data', standbyStack(where));
    await untilCopied();
  });
  afterAll(() => bed?.down());

  it('takes the upgrade of one agent, and copies standbys in both directions', async () => {
    await replaceAgent(1, 'today', ['shop']);
    for (const index of [1, 2])
      expect(await shoal(index, ['version'])).toContain(`${TODAY}: h1; 0.3.0 (8504f90f): h2, h3`);
    await untilCopied();
  });

  it("obeys the updates of either version, and runs commands in the other's tasks", async () => {
    for (const index of [1, 2]) {
      await shoal(index, ['update', '--timeout', '170s', 'shop_client', '--env', `BY=h${index}`]);
      const task = `shop_client.h${3 - index}`;
      expect(await shoal(index, ['exec', task, 'sh', '-c', 'echo $BY'])).toBe(`h${index}`);
    }
    await untilConnected('shop');
  });

  it('replaces no container when the others are upgraded', async () => {
    for (const index of [2, 3]) await replaceAgent(index, 'today', ['shop']);
    expect(await skewAt(bed.host(3))).toBe('all 3 hosts run the same version');
    expect(await shoal(3, ['exec', 'kept_db', 'cat', '/run/secrets/password'])).toBe('opensesame');
    await untilCopied();
  });
});
