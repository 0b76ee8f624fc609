// Each of two hosts survives the loss of the other, and they share their tasks again afterwards.
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, until } from './bed.ts';
import { running } from './containers.ts';
import { tell } from './mesh.ts';
import { restore } from './restore.ts';
import * as scene from './scenario.ts';
import { available } from './setup.ts';
import { startTraffic } from './traffic.ts';

const ready = available();

const DUO = `
services:
  web: { image: shoal/web:test, ports: [{ target: 80, mode: host }], deploy: { replicas: 2 } }
`;

describe.skipIf(!ready.ok)('two hosts', () => {
  let bed: Bed;
  const both = scene.served('duo', 'web', 2);

  beforeAll(async () => {
    bed = await scene.mesh('e2e-duo', 2);
  });

  beforeEach(async () => {
    await restore(bed, { duo: DUO });
    await scene.untilSettled(bed, both);
  });

  afterAll(() => bed?.down());

  for (const index of [1, 2]) {
    it(`survive the loss of h${index}, and its return`, async () => {
      const took = async (what: string, action: () => Promise<unknown>) =>
        scene.measured(what, await scene.timed(action));
      await bed.kill(index);
      await took(`two hosts lose h${index}: served by the other after`, () => scene.untilSettled(bed, both));
      const [other] = scene.live(bed);
      expect((await scene.cli(other!, 'scale', '-d', 'duo_web=3')).code).toBe(0);
      await scene.untilSettled(bed, scene.served('duo', 'web', 3));
      await bed.raise(index);
      await scene.untilAllAlive(bed);
      expect((await scene.cli(bed.host(index), 'scale', '-d', 'duo_web=2')).code).toBe(0);
      await scene.untilSettled(bed, both);
    });
  }

  it('share their tasks again when one comes back empty, and every request is answered meanwhile', async () => {
    const places = async (): Promise<string> =>
      (await running(bed, 'duo_web'))
        .map(({ host }) => host)
        .toSorted()
        .join();
    const untilAt = (hosts: string) =>
      until(`the tasks run on hosts ${hosts}`, 3 * scene.HEAL_MS, async () => (await places()) === hosts);
    const restartAgents = (extraFlags: string[]) =>
      Promise.all(
        [1, 2].map((index) => bed.stopAgent(index).then(() => bed.startAgent(index, { extraFlags }))),
      );
    onTestFinished(async () => void (await restartAgents([])));
    await restartAgents(['--rebalance', 'on']);
    await scene.untilAllAlive(bed);
    await tell(bed.host(1), 'host', 'drain', 'h2');
    await untilAt('1,1');
    await scene.untilSettled(bed, both);
    const traffic = startTraffic(bed.host(1), 'web.duo');
    await tell(bed.host(1), 'host', 'activate', 'h2');
    scene.measured('an empty host has its share after', await scene.timed(() => untilAt('1,2')));
    await scene.untilSettled(bed, both);
    await traffic.stop();
    expect(traffic.unanswered).toEqual([]);
    expect(await tell(bed.host(1), 'events')).toMatch(
      /duo_web\.\d moves from h1 to h2: h2 has less than its share/,
    );
    expect(await tell(bed.host(2), 'why', 'duo_web')).toContain('moved from h1 to even out the hosts');
  });
});
