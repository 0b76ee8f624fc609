// Two hosts remove each other across a partition, and a host of release 0.2 obeys no revocation (rules T2, T7).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { prepareRelease, startReleasedAgent } from '../upgrade/released.ts';
import { joinAfterRemoval, untilLeft } from './removed.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: disputes on real hosts, because ${ready.why}`);

const OLDER = /obey no revocation.* h3 is below it/;
const WEB = 'services: { web: { image: shoal/web:test, stop_grace_period: 1s, deploy: { replicas: 2 } } }';
const MANY = WEB.replace('replicas: 2', 'replicas: 12, placement: { constraints: [node.hostname == h2] }');

describe.skipIf(!ready.ok)('revocations', () => {
  let bed: Bed;

  const shoal = (index: number, ...args: string[]) => tell(bed.host(index), ...args);
  const cli = (index: number, ...args: string[]) => scene.cli(bed.host(index), ...args);
  const namesAt = async (index: number) => (await scene.hostsAt(bed.host(index))).map(({ name }) => name);
  const remove = (by: number, name: string) => shoal(by, 'host', 'remove', '--force', name);

  beforeAll(async () => {
    bed = await raiseBed({ name: `dispute-${process.pid}`, hosts: 3, agents: true });
    await prepareImages(bed);
    await shoal(1, 'init');
    await shoal(2, 'join', await shoal(1, 'invite'));
    await scene.deploy(bed, 1, 'shop', WEB);
  });

  afterAll(() => bed?.down());

  it('by both sides stop no container, and both tell the way out, also when a newcomer can reach both', async () => {
    await bed.partition([[1], [2]]);
    await Promise.all([remove(1, 'h2'), remove(2, 'h1')]);
    const before = await until('each side runs both tasks', scene.HEAL_MS, async () => {
      const found = await running(bed, 'shop_web');
      return found.length === 4 && scene.idsOf(found);
    });
    await bed.healAll();
    await shoal(3, 'join', await shoal(1, 'invite'));
    for (const index of [1, 2]) {
      await until(`h${index} tells the dispute`, scene.HEAL_MS, async () =>
        (await cli(index, 'hosts')).err.includes('two meshes'),
      );
      expect(await cli(index, 'doctor')).toMatchObject({
        code: 1,
        out: expect.stringContaining('`shoal leave --force`'),
      });
    }
    expect(await Promise.all([1, 2, 3].map(namesAt))).toEqual([['h1', 'h3'], ['h2'], ['h1', 'h3']]);
    expect(scene.idsOf(await running(bed, 'shop_web'))).toEqual(before);

    await shoal(2, 'leave', '--force');
    await shoal(2, 'join', await shoal(1, 'invite'));
    await scene.untilAllAlive(bed);
    await until('two tasks run', scene.HEAL_MS, async () => (await running(bed, 'shop_web')).length === 2);
  });

  it('work in a mesh with a host of release 0.2, which is named, and can be removed itself', async () => {
    await bed.stopAgent(3);
    await startReleasedAgent(bed, 3);
    await scene.untilAllAlive(bed);
    await expect.poll(async () => (await cli(1, 'hosts')).err).toMatch(OLDER);
    expect((await cli(1, 'doctor', '--network')).out).toMatch(OLDER);
    await remove(1, 'h2');
    await untilLeft(bed.host(2));
    await expect.poll(() => namesAt(3)).toEqual(['h1', 'h3']);
    await shoal(3, 'scale', 'shop_web=3');
    await remove(1, 'h3');
    await untilLeft(bed.host(3));
    expect((await cli(1, 'hosts')).err).not.toMatch(OLDER);
  });

  it('stop the containers that a live host is still starting', async () => {
    expect(await joinAfterRemoval(bed.host(2), await shoal(1, 'invite'))).toMatchObject({ code: 0 });
    const ended = await shoal(2, 'invite');
    await scene.deploy(bed, 1, 'many', MANY, '--detach');
    const onSecond = async () => ok(await bed.docker(2, 'ps', '-aq', '--filter', 'name=many_web'));
    await until('h2 starts its first container', scene.HEAL_MS, async () => (await onSecond()) !== '');
    await remove(1, 'h2');
    await joinAfterRemoval(bed.host(2), ended);
    expect(await onSecond()).toBe('');
  });
});
