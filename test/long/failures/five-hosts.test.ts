// Any host survives: five go down to one and return, and all five lose power at once or are cut in two.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, type Host, until } from '../../hosts/bed.ts';
import { happeningsOf, running } from '../../hosts/containers.ts';
import { cutInTwo } from '../../hosts/partition.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { startTraffic } from '../../hosts/traffic.ts';
import { verdictOn, watchNames } from '../../hosts/watch.ts';

const ready = available();

const SHOP = `
services:
  web:
    image: shoal/web:test
    ports: [{ target: 80, mode: host }]
    deploy: { replicas: 5 }
  edge:
    image: shoal/web:test
    ports: [{ target: 80, published: 8080, mode: host }]
    deploy: { replicas: 3 }
  pinned:
    image: shoal/web:test
    ports: [{ target: 80, mode: host }]
    deploy: { placement: { constraints: [node.hostname == h1] } }
  watch:
    image: shoal/busybox:test
    deploy: { mode: global }
`;
const web = scene.served('shop', 'web', 5);
/** The host port of this service is fixed, so there is room for one on each host. */
const edge = (hosts: number) => scene.served('shop', 'edge', Math.min(3, hosts));
const pinned = (hosts: number) => scene.served('shop', 'pinned', hosts);

/** Waits until everything that fits runs, each slot once, and every live host agrees. */
async function untilAllThatFits(bed: Bed): Promise<void> {
  const indexes = scene.live(bed).map(({ index }) => index);
  await scene.untilSettled(bed, web);
  await scene.untilSettled(bed, edge(indexes.length));
  await scene.untilSettled(bed, pinned(indexes.includes(1) ? 1 : 0));
  await until('one watch on each live host', scene.HEAL_MS, async () => {
    const found = await running(bed, 'shop_watch');
    const tasks = found.map(({ task }) => task).toSorted();
    return tasks.join() === indexes.map((index) => `shop_watch.h${index}`).join();
  });
}

/** Runs every command on every live host. None may hang, and a change on one must be seen by all. */
async function everyCommandWorks(bed: Bed): Promise<void> {
  const hosts = scene.live(bed);
  const dead = bed.hosts().filter(({ index }) => hosts.every((host) => host.index !== index));
  for (const host of hosts) {
    for (const words of [
      'hosts',
      'host inspect h1',
      'services',
      'stacks',
      'ps',
      'inspect shop_web',
      'why shop_web.1',
    ]) {
      const { code, out } = await scene.cli(host, ...words.split(' '));
      expect({ code, words }).toEqual({ code: 0, words });
      for (const { name } of dead) expect(out).toMatch(new RegExp(`no answer from .*${name}`));
    }
    expect((await scene.cli(host, 'logs', 'shop_watch')).code).toBe(0);
    expect((await scene.cli(host, 'dns', 'web.shop.shoal.internal')).code).toBe(0);
    await changeAndUndo(bed, host);
  }
}

async function changeAndUndo(bed: Bed, host: Host): Promise<void> {
  const name = `by-${host.name}`;
  await scene.deploy(
    bed,
    host.index,
    name,
    'services: { it: { image: shoal/busybox:test, deploy: { replicas: 0 } } }',
  );
  const seen = (there: boolean) =>
    until(`${name} is ${there ? 'known' : 'gone'} everywhere`, scene.HEAL_MS, async () => {
      const views = await Promise.all(scene.live(bed).map(scene.servicesAt));
      return views.every((view) => view.some((service) => service.name === `${name}_it`) === there);
    });
  await seen(true);
  expect((await scene.cli(host, 'scale', '-d', `${name}_it=0`)).code).toBe(0);
  expect((await scene.cli(host, 'rm', `${name}_it`)).code).toBe(0);
  await seen(false);
}

async function loseHost(bed: Bed, index: number): Promise<void> {
  const { address, name } = bed.host(index);
  const others = scene.live(bed).filter((host) => host.index !== index);
  const watch = watchNames(others, ['web.shop', 'edge.shop', 'pinned.shop'], address);
  await bed.kill(index);
  const lostAt = performance.now();
  const left = scene.live(bed).length;
  await until(`${name} is out of every answer`, scene.HEAL_MS, async () => {
    const views = [web, edge(5)].map((service) => scene.namesEverywhere(bed, service));
    const named = (await Promise.all(views)).flatMap((view) => [...view.values()]).flat();
    return named.every((endpoint) => endpoint !== null && !endpoint.startsWith(`${address}:`));
  });
  scene.measured(`${left + 1} hosts lose one: out of every DNS answer after`, performance.now() - lostAt);
  await scene.untilServed(bed, web);
  scene.measured(`${left + 1} hosts lose one: replaced and served after`, performance.now() - lostAt);
  const [namedAt, verdictAt] = [await watch.stop(), await verdictOn(others[0]!, name)];
  scene.measured(`${left + 1} hosts lose one: last named, after the verdict`, namedAt - verdictAt);
}

describe.skipIf(!ready.ok)('five hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-survival', 5);
  });

  afterAll(() => bed?.down());

  it('fail one after another until one is left, and return: every command works, and nothing runs twice', async () => {
    await restore(bed, { shop: SHOP });
    await untilAllThatFits(bed);
    for (const index of [3, 1, 5, 2]) {
      await loseHost(bed, index);
      await untilAllThatFits(bed);
      await everyCommandWorks(bed);
    }
    const traffic = [startTraffic(bed.host(4), 'web.shop'), startTraffic(bed.host(4), 'edge.shop')];
    for (const index of [2, 5]) await bed.raise(index);
    await Promise.all([bed.raise(1), bed.raise(3)]);
    const took = await scene.timed(async () => {
      await scene.untilAllAlive(bed);
      await untilAllThatFits(bed);
    });
    scene.measured('the last two of five return: all as wanted after', took);
    for (const { stop } of traffic) await stop();
    expect(traffic.flatMap(({ unanswered }) => unanswered)).toEqual([]);
    await everyCommandWorks(bed);
  });

  it('lose power together and find each other again, two at new addresses, and nothing starts twice', async () => {
    await restore(bed, { shop: SHOP });
    await untilAllThatFits(bed);
    const before = await placesOf(bed);
    const moved = new Map(
      [2, 4].map((index) => [index, bed.host(index).address.replace(/\d+$/, `${index}0`)]),
    );
    await Promise.all(bed.hosts().map(({ index }) => bed.kill(index)));
    const took = await scene.timed(async () => {
      await Promise.all(
        bed.hosts().map(({ index }) => {
          const address = moved.get(index);
          return bed.raise(index, { agent: false, ...(address !== undefined && { address }) });
        }),
      );
      // An engine with many dead containers starts later. On a busy machine that may take longer than hosts wait for
      // each other.
      await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index)));
      await scene.untilAllAlive(bed);
      await untilAllThatFits(bed);
    });
    scene.measured('five power-cycled, two moved: all as before after', took);
    expect(await placesOf(bed)).toEqual(before);
    const starts = (await happeningsOf(bed)).filter(({ what }) => what === 'start');
    expect(starts.map(({ task }) => task).toSorted()).toEqual(before.map(([task]) => task).toSorted());
    await everyCommandWorks(bed);
  });

  it('cut in two serve everything on both sides, accept different commands, and are one mesh after the heal', async () => {
    await restore(bed);
    await cutInTwo(bed);
  });
});

/** Returns the host of each task. */
async function placesOf(bed: Bed): Promise<[string, number][]> {
  const services = ['shop_web', 'shop_edge', 'shop_pinned', 'shop_watch'];
  const found = (await Promise.all(services.map((service) => running(bed, service)))).flat();
  return found.map(({ task, host }): [string, number] => [task, host]).toSorted();
}
