// Twenty Docker hosts on the encrypted overlay network run 100 tasks, lose a host, and are cut in two.

import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import { fetchFrom, placed } from '../../hosts/reach.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { countMarksBetween } from '../../hosts/wire.ts';

const HOSTS = 20;
const TASKS = 100;
const NAME = 'tasks.web.shop.shoal.internal';
const SHOP = `services: { web: { image: ${WEB_IMAGE}, deploy: { replicas: ${TASKS} } } }`;
/** All hosts share this machine's cores, so each step takes minutes, and asking often would prolong it. */
const PATIENCE = { timeout: 600_000, interval: 3_000 };

describe.skipIf(!available().ok)(`${HOSTS} hosts`, () => {
  let bed: Bed;

  const liveHosts = (): number[] => scene.live(bed).map(({ index }) => index);
  const tasksOn = async (side: number[]): Promise<Container[]> =>
    (await running(bed, 'shop_web')).filter(({ host }) => side.includes(host));

  async function namedBy(index: number): Promise<string[]> {
    const { data } = await scene.api(bed.host(index)).call('GET /dns/:name', { params: { name: NAME } });
    return data.answers.map((answer) => answer.data).toSorted();
  }

  async function addressesOf(tasks: Container[]): Promise<string[]> {
    const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
    const lists = [...Map.groupBy(tasks, ({ host }) => host)].map(async ([host, own]) =>
      ok(await bed.docker(host, 'inspect', '--format', format, ...own.map(({ id }) => id))).split('\n'),
    );
    return (await Promise.all(lists)).flat().toSorted();
  }

  /** Waits until these hosts run each slot once, and each of them names exactly those containers. */
  const untilWhole = (side: number[]): Promise<Container[]> =>
    vi.waitFor(async () => {
      const tasks = await tasksOn(side);
      expect([tasks.length, new Set(tasks.map(({ task }) => task)).size]).toEqual([TASKS, TASKS]);
      const addresses = await addressesOf(tasks);
      for (const index of side) expect(await namedBy(index)).toEqual(addresses);
      return tasks;
    }, PATIENCE);

  /** Lets a task on each host ask one on the next host, and reads the wire between the first and the last. */
  async function untilReachable(tasks: Container[]): Promise<void> {
    const ring = await Promise.all(
      [...new Map(tasks.map((task) => [task.host, task])).values()].map((task) => placed(bed, task)),
    );
    for (const [at, from] of ring.entries()) {
      const to = ring[(at + 1) % ring.length]!;
      await expect.poll(() => fetchFrom(bed, from, to.address), PATIENCE).toBe(from.address);
    }
    expect(await countMarksBetween(bed, [ring[0]!, ring.at(-1)!])).toBe(0);
  }

  async function step(what: string, action: () => Promise<unknown>): Promise<void> {
    scene.measured(`${HOSTS} hosts: ${what} after`, await scene.timed(action));
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: scene.freeName('twenty'), hosts: HOSTS });
    await prepareImages(bed);
    const [first, ...others] = bed.hosts();
    for (const { index } of bed.hosts()) await bed.startAgent(index);
    await initMesh(first!, { isEncrypted: true });
    const invite = await tell(first!, 'invite', '--uses', `${others.length}`);
    await step('joined', async () => {
      for (const host of others) await tell(host, 'join', invite);
      await scene.untilAllAlive(bed, PATIENCE.timeout);
    });
  });

  afterAll(() => bed?.down());

  it('run 100 tasks through the loss of a host and a partition', async () => {
    await scene.deploy(bed, 1, 'shop', SHOP, '--detach');
    await step('all tasks run', () => untilWhole(liveHosts()));
    const first = await tasksOn(liveHosts());
    expect(new Set(first.map(({ host }) => host)).size).toBe(HOSTS);
    await untilReachable(first);

    await bed.kill(HOSTS);
    const left = liveHosts();
    await step('a lost host is replaced', () => untilWhole(left));
    const second = await tasksOn(left);
    const survivors = scene.idsOf(first.filter(({ host }) => host !== HOSTS));
    expect(scene.idsOf(second)).toEqual(expect.arrayContaining(survivors));

    const sides = [left.slice(0, HOSTS / 2), left.slice(HOSTS / 2)];
    await bed.partition(sides);
    await step('each side of a partition runs all tasks', () => Promise.all(sides.map(untilWhole)));
    expect(scene.idsOf(await tasksOn(left))).toEqual(expect.arrayContaining(scene.idsOf(second)));
    for (const side of sides) await untilReachable(await tasksOn(side));

    await bed.healAll();
    await step('each task runs once again', async () => {
      await scene.untilAllAlive(bed, PATIENCE.timeout);
      await untilWhole(left);
    });
    const last = await tasksOn(left);
    for (const side of sides) expect(last.some(({ host }) => side.includes(host))).toBe(true);
    await untilReachable(last);
  });
});
