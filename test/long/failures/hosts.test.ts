// Any host survives: three go down to one and return, lose power at once, are cut in two, or remove each
// other.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, type Host, until } from '../../hosts/bed.ts';
import { happeningsOf, running } from '../../hosts/containers.ts';
import { problemsAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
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
    deploy: { replicas: 3 }
  edge:
    image: shoal/web:test
    ports: [{ target: 80, published: 8080, mode: host }]
    deploy: { replicas: 2 }
  pinned:
    image: shoal/web:test
    ports: [{ target: 80, mode: host }]
    deploy: { placement: { constraints: [node.hostname == h1] } }
  watch:
    image: shoal/busybox:test
    deploy: { mode: global }
`;
const WEB = 'services: { web: { image: shoal/web:test, deploy: { replicas: 2 } } }';
const web = scene.served('shop', 'web', 3);
/** The host port of this service is fixed, so there is room for one on each host. */
const edge = (hosts: number) => scene.served('shop', 'edge', Math.min(2, hosts));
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
      const { code, out } = await scene.cli(host, ...words.split(' '), '--json');
      expect({ code, words }).toEqual({ code: 0, words });
      expect(JSON.parse(out).freshness.silent).toEqual(dead.map(({ name }) => name));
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
    const views = [web, edge(3)].map((service) => scene.namesEverywhere(bed, service));
    const named = (await Promise.all(views)).flatMap((view) => [...view.values()]).flat();
    return named.every((endpoint) => endpoint !== null && !endpoint.startsWith(`${address}:`));
  });
  scene.measured(`${left + 1} hosts lose one: out of every DNS answer after`, performance.now() - lostAt);
  await scene.untilServed(bed, web);
  scene.measured(`${left + 1} hosts lose one: replaced and served after`, performance.now() - lostAt);
  const [namedAt, verdictAt] = [await watch.stop(), await verdictOn(others[0]!, name)];
  scene.measured(`${left + 1} hosts lose one: last named, after the verdict`, namedAt - verdictAt);
}

describe.skipIf(!ready.ok)('three hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-survival', 3);
  });

  afterAll(() => bed?.down());

  it('fail one after another until one is left, and return: every command works, and nothing runs twice', async () => {
    await restore(bed, { shop: SHOP });
    await untilAllThatFits(bed);
    for (const index of [3, 1]) {
      await loseHost(bed, index);
      await untilAllThatFits(bed);
      await everyCommandWorks(bed);
    }
    const traffic = [startTraffic(bed.host(2), 'web.shop'), startTraffic(bed.host(2), 'edge.shop')];
    await Promise.all([bed.raise(1), bed.raise(3)]);
    const took = await scene.timed(async () => {
      await scene.untilAllAlive(bed);
      await untilAllThatFits(bed);
    });
    scene.measured('two of three return: all as wanted after', took);
    for (const { stop } of traffic) await stop();
    expect(traffic.flatMap(({ unanswered }) => unanswered)).toEqual([]);
    await everyCommandWorks(bed);
  });

  it('lose power together and find each other again, one at a new address, and nothing starts twice', async () => {
    await restore(bed, { shop: SHOP });
    await untilAllThatFits(bed);
    const before = await placesOf(bed);
    const moved = new Map([2].map((index) => [index, bed.host(index).address.replace(/\d+$/, `${index}0`)]));
    await Promise.all(bed.hosts().map(({ index }) => bed.kill(index)));
    const took = await scene.timed(async () => {
      await Promise.all(
        bed.hosts().map(({ index }) => {
          const address = moved.get(index);
          return bed.raise(index, { agent: false, ...(address !== undefined && { address }) });
        }),
      );
      // An engine with many dead containers starts later. On a busy machine that may take longer than hosts
      // wait for each other.
      await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index)));
      await scene.untilAllAlive(bed);
      await untilAllThatFits(bed);
    });
    scene.measured('three power-cycled, one moved: all as before after', took);
    expect(await placesOf(bed)).toEqual(before);
    const starts = (await happeningsOf(bed)).filter(({ what }) => what === 'start');
    expect(starts.map(({ task }) => task).toSorted()).toEqual(before.map(([task]) => task).toSorted());
  });

  it('cut in two serve everything on both sides, accept different commands, and are one mesh after the heal', async () => {
    await restore(bed);
    await cutInTwo(bed);
  });

  // Rule T7.
  it('that have removed each other keep their containers when they meet, until one side joins the other', async () => {
    await restore(bed, { pair: WEB });
    const remove = (by: number, name: string): Promise<boolean> =>
      until(`h${by} removes ${name}`, scene.HEAL_MS, async () => {
        return (await scene.cli(bed.host(by), 'host', 'remove', name, '--force')).code === 0;
      });
    await bed.partition([[1], [2, 3]]);
    await Promise.all([remove(1, 'h2'), remove(2, 'h1')]);
    const before = await until('each side runs both tasks', scene.HEAL_MS, async () => {
      const found = await running(bed, 'pair_web');
      return found.length === 4 && scene.idsOf(found);
    });
    await bed.healAll();
    await until('h1 hears of its removal', scene.HEAL_MS, async () =>
      (await problemsAt(bed.host(1))).includes('dispute h1'),
    );
    for (const index of [1, 2, 3]) expect((await scene.cli(bed.host(index), 'ps')).code).toBe(0);
    expect(scene.idsOf(await running(bed, 'pair_web'))).toEqual(before);

    await tell(bed.host(1), 'leave', '--force');
    await tell(bed.host(1), 'join', await tell(bed.host(2), 'invite'));
    await scene.untilAllAlive(bed);
    await until('two tasks run', scene.HEAL_MS, async () => (await running(bed, 'pair_web')).length === 2);
  });
});

/** Returns the host of each task. */
async function placesOf(bed: Bed): Promise<[string, number][]> {
  const services = ['shop_web', 'shop_edge', 'shop_pinned', 'shop_watch'];
  const found = (await Promise.all(services.map((service) => running(bed, service)))).flat();
  return found.map(({ task, host }): [string, number] => [task, host]).toSorted();
}
