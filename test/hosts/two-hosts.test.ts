// Each of two hosts survives the loss of the other and tells of it, and they share their tasks again
// afterwards.
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { OF_PLAIN_HOSTS } from '../programs.ts';
import { aboutLossOf, type Receiver, startReceiver } from '../receivers.ts';
import { type Bed, until } from './bed.ts';
import { running } from './containers.ts';
import { tell } from './mesh.ts';
import { gatewayOf } from './network.ts';
import { restore } from './restore.ts';
import * as scene from './scenario.ts';
import { available } from './setup.ts';
import { load } from './state.ts';
import { startTraffic } from './traffic.ts';

const ready = available(OF_PLAIN_HOSTS);

const DUO = `
services:
  web: { image: shoal/web:test, ports: [{ target: 80, mode: host }], deploy: { replicas: 2 } }
`;

describe.skipIf(!ready.ok)('two hosts', () => {
  let bed: Bed;
  let receiver: Receiver;
  const both = scene.served('duo', 'web', 2);

  beforeAll(async () => {
    bed = await scene.mesh('e2e-duo', 2, { isEncrypted: true });
    receiver = await startReceiver(gatewayOf(load(bed.name).subnet));
    await tell(bed.host(1), 'notify', 'add', receiver.url);
  });

  beforeEach(async () => {
    await restore(bed, { duo: DUO });
    await scene.untilSettled(bed, both);
  });

  afterAll(async () => {
    receiver?.close();
    await bed?.down();
  });

  // One of the two is the host that tells of problems.
  for (const index of [1, 2]) {
    it(`survive the loss of h${index} and its return, and tell of it once`, async () => {
      const took = async (what: string, action: () => Promise<unknown>) =>
        scene.measured(what, await scene.timed(action));
      const told = () => aboutLossOf(`h${index}`, receiver.hooked('/'), 'firing');
      await bed.kill(index);
      await took(`two hosts lose h${index}: served by the other after`, () => scene.untilSettled(bed, both));
      const [other] = scene.live(bed);
      expect((await scene.cli(other!, 'scale', '-d', 'duo_web=3')).code).toBe(0);
      await scene.untilSettled(bed, scene.served('duo', 'web', 3));
      await until('the loss is told', scene.HEAL_MS, async () => told().length > 0);
      await bed.raise(index);
      await scene.untilAllAlive(bed);
      expect((await scene.cli(bed.host(index), 'scale', '-d', 'duo_web=2')).code).toBe(0);
      await scene.untilSettled(bed, both);
      // On a slow machine the host is away for long enough to get its one follow-up.
      const [first, ...later] = told();
      expect(first).toMatchObject({ from: other!.name, title: expect.stringContaining('has failed') });
      expect([[], [first?.id.replace(/-1$/, '-2')]]).toContainEqual(later.map(({ id }) => id));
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
      /duo_web\.\d moves from h1 to h2: h2 has less than its share of tasks/,
    );
    expect(await tell(bed.host(2), 'why', 'duo_web')).toContain('moved from h1 to rebalance the hosts');
  });
});
