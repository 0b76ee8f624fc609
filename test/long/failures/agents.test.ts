// Agents may die, but their containers run on, and containers of others are never touched.
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, type Host, ok, until } from '../../hosts/bed.ts';
import { type Container, containersOf, happenings, happeningsOf } from '../../hosts/containers.ts';
import { endpointsAt } from '../../hosts/names.ts';
import { giveResolver, namesOnHost, WORLD } from '../../hosts/resolver.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { startTraffic } from '../../hosts/traffic.ts';
import { expectFlawless, newerTree, upgrade } from '../../hosts/upgrade.ts';

const ready = available();

const SHOP = `
services:
  web:
    image: shoal/web:test
    ports: [{ target: 80, mode: host }]
    deploy: { replicas: 3 }
  quiet:
    image: shoal/busybox:test
`;
const web = scene.served('shop', 'web', 3);

describe.skipIf(!ready.ok)('agents on three hosts', () => {
  let bed: Bed;
  let strangers: Container[];
  const host = (index: number): Host => bed.host(index);

  beforeAll(async () => {
    bed = await scene.mesh('e2e-agents', 3);
    await placeStrangers(bed);
    strangers = await strangersOf(bed);
  });

  beforeEach(async () => {
    await restore(bed, { shop: SHOP });
    await scene.untilSettled(bed, web);
  });

  afterAll(() => bed?.down());

  for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
    it(`all end at once on ${signal} and start again without touching any container`, async () => {
      const before = await ours(bed);
      await Promise.all(bed.hosts().map(({ index }) => bed.stopAgent(index, signal)));
      await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index)));
      await scene.untilAllAlive(bed);
      await scene.untilSettled(bed, web);
      expect(await ours(bed)).toEqual(before);
    });
  }

  it("leave a dead agent's containers and their names in place while these answer", async () => {
    const [task] = await scene.untilSettled(bed, web);
    const at = host(task?.host ?? 0);
    const before = await ours(bed);
    await bed.stopAgent(at.index, 'SIGKILL');
    await untilSeen(bed, at, 'agent-down');
    await scene.untilSettled(bed, web);
    expect(await ours(bed)).toEqual(before);
    await bed.startAgent(at.index);
    await scene.untilAllAlive(bed);
    expect(await ours(bed)).toEqual(before);
  });

  it("give their host the mesh's names on request, and take none of the internet's away", async () => {
    const names = (name: string) => namesOnHost(bed, 3, name);
    const file = () => bed.exec(3, ['cat', '/etc/resolv.conf']).then(ok);
    const text = await giveResolver(bed, 3);
    onTestFinished(async () => void (await bed.shoal(3, 'dns', 'setup', '--remove')));
    await until('the world answers', scene.HEAL_MS, async () => (await names(WORLD.name)).length > 0);
    expect(await names('h1.hosts.shoal.internal')).toEqual([]);
    ok(await bed.shoal(3, 'dns', 'setup'));
    expect(await names('h1.hosts.shoal.internal')).toEqual([host(1).address]);
    expect(await names('web.shop.shoal.internal')).not.toEqual([]);
    expect(await names(WORLD.name)).toEqual([WORLD.address]);
    await bed.stopAgent(3, 'SIGKILL');
    expect(await names(WORLD.name)).toEqual([WORLD.address]);
    ok(await bed.shoal(3, 'dns', 'setup', '--remove'));
    expect(await file()).toBe(text.trim());
  });

  it('notice a container that dies under a dead agent: DNS drops it, then it is replaced', async () => {
    const [task] = await scene.untilSettled(bed, web);
    const at = host(task?.host ?? 0);
    const endpoints = await endpointsAt(at, 'web.shop');
    await bed.stopAgent(at.index, 'SIGKILL');
    await untilSeen(bed, at, 'agent-down');
    ok(await bed.docker(at.index, 'kill', task?.id ?? ''));
    const diedAt = performance.now();
    await until('the dead container is in no answer', scene.HEAL_MS, async () => {
      const views = await scene.namesEverywhere(bed, web);
      return [...views.values()].every(
        (view) => view && view.length < 3 && view.every((one) => endpoints?.includes(one)),
      );
    });
    scene.measured('agent dead, then a container dies: out of DNS after', performance.now() - diedAt);
    await scene.untilServed(bed, web);
    scene.measured('agent dead, then a container dies: replaced after', performance.now() - diedAt);
  });

  it('notice at their start what has died while they were away', async () => {
    const [task] = await scene.untilSettled(bed, web);
    const at = task?.host ?? 0;
    await bed.stopAgent(at, 'SIGKILL');
    ok(await bed.docker(at, 'rm', '--force', task?.id ?? ''));
    const took = await scene.timed(async () => {
      await bed.startAgent(at);
      await scene.untilSettled(bed, web);
    });
    scene.measured('agent back after its container was removed: served again after', took);
    expect(scene.idsOf(await scene.untilSettled(bed, web))).not.toContain(task?.id.slice(0, 12));
  });

  it('replace a container that dies while they run', async () => {
    const [task] = await scene.untilSettled(bed, web);
    ok(await bed.docker(task?.host ?? 0, 'kill', task?.id ?? ''));
    const took = await scene.timed(() => scene.untilSettled(bed, web));
    scene.measured('a container dies: served again after', took);
  });

  it('change nothing while one of them is frozen', async () => {
    const before = await ours(bed);
    bed.freeze(2);
    await untilSeen(bed, host(2), 'stalled');
    await until(
      'the others serve all of web',
      scene.HEAL_MS,
      async () => (await endpointsAt(host(1), 'web.shop'))?.length === 3,
    );
    bed.thaw(2);
    await scene.untilAllAlive(bed);
    await scene.untilSettled(bed, web);
    expect(await ours(bed)).toEqual(before);
  });

  it('are upgraded one by one without a failed request, lost name or touched container', async () => {
    const tree = newerTree(bed.host(1));
    const before = scene.idsOf(await scene.untilSettled(bed, web));
    const since = Date.now();
    const [first, ...others] = bed.hosts();
    const atLast = startTraffic(others[1]!, 'web.shop');
    await upgrade(bed, first!, tree);
    await upgrade(bed, others[0]!, tree);
    // Containers of a host without an agent have another resolver to ask.
    const atFirst = startTraffic(first!, 'web.shop');
    await atLast.stop();
    await upgrade(bed, others[1]!, tree);
    await atFirst.stop();
    for (const traffic of [atLast, atFirst]) expectFlawless(traffic, before);
    expect(scene.idsOf(await scene.untilSettled(bed, web))).toEqual(before);
    expect(await happeningsOf(bed, since)).toEqual([]);
  });

  it('never touch containers of others', async () => {
    await scene.cli(host(1), 'rm', 'shop_web', 'shop_quiet');
    await until('nothing of ours is left', scene.HEAL_MS, async () => (await ours(bed)).length === 0);
    expect(await strangersOf(bed)).toEqual(strangers);
    for (const each of bed.hosts()) {
      const theirs = (await happenings(each)).filter(({ id }) => strangers.some((one) => one.id === id));
      expect(theirs.map(({ what }) => what).filter((what) => what === 'die')).toEqual([]);
    }
  });

  // No host is at the address that the others know (rule V8).
  it('find each other again when all hosts get new addresses at once, and serve as before', async () => {
    const before = bed.hosts();
    await Promise.all(before.map(({ index }) => bed.kill(index)));
    const moved = (address: string) => address.replace(/\d+$/, (last) => String(Number(last) + 100));
    await Promise.all(before.map(({ index, address }) => bed.raise(index, { address: moved(address) })));
    scene.measured('all moved: all alive for each other', await scene.timed(() => scene.untilAllAlive(bed)));
    await scene.untilSettled(bed, web);
    const addresses = bed.hosts().map(({ address }) => address);
    expect(addresses.some((address) => before.some((host) => host.address === address))).toBe(false);
  });
});

/** Starts containers on every host: plain ones, and some labelled like another mesh's or another host's. */
async function placeStrangers(bed: Bed): Promise<void> {
  const [mesh = '', other = ''] = await Promise.all([meshOf(bed.host(1)), idOf(bed.host(1))]);
  const kinds: [string, string[]][] = [
    ['plain', []],
    ['other-mesh', ['shoal.mesh=another', `shoal.host=${other}`, 'shoal.claim=x.1|y', 'shoal.service=none']],
    ['other-host', [`shoal.mesh=${mesh}`, 'shoal.host=another', 'shoal.claim=x.1|y', 'shoal.service=none']],
  ];
  const place = async ({ index }: Host): Promise<void> => {
    for (const [name, labels] of kinds) {
      const flags = labels.flatMap((label) => ['--label', label]);
      ok(await bed.docker(index, 'run', '--detach', '--name', name, ...flags, 'shoal/busybox:test'));
    }
  };
  await Promise.all(bed.hosts().map(place));
}

const isStranger = ({ name }: Container): boolean => ['plain', 'other-mesh', 'other-host'].includes(name);

async function strangersOf(bed: Bed): Promise<Container[]> {
  return (await containersOf(bed)).filter(isStranger).toSorted((a, b) => (a.id < b.id ? -1 : 1));
}

/** Returns the ids of shoal's running containers with their hosts. */
async function ours(bed: Bed): Promise<string[]> {
  const found = (await containersOf(bed)).filter((one) => one.task !== '' && !isStranger(one));
  return found
    .filter((one) => one.running)
    .map(({ host, id, task }) => `${task} h${host} ${id}`)
    .toSorted();
}

const meshOf = async (host: Host): Promise<string> =>
  (await scene.api(host).call('GET /ping', {})).data.mesh ?? '';
const idOf = async (host: Host): Promise<string> => (await scene.api(host).call('GET /ping', {})).data.id;

/** Waits until every other live host sees `host` in this state. */
function untilSeen(bed: Bed, host: Host, state: string): Promise<unknown> {
  return until(`${host.name} is seen as ${state}`, scene.HEAL_MS, async () => {
    const others = scene.live(bed).filter(({ index }) => index !== host.index);
    const views = await Promise.all(others.map(scene.hostsAt));
    return views.every((view) => view.some((one) => one.name === host.name && one.state === state));
  });
}
