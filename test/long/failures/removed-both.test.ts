// Two sides of a partition remove each other and meet again: no container stops (rule T7).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const WEB = 'services: { web: { image: shoal/web:test, deploy: { replicas: 2 } } }';

describe.skipIf(!available().ok)('hosts that have removed each other', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('removed-both', 3);
  });

  afterAll(() => bed?.down());

  const remove = (by: number, name: string): Promise<boolean> =>
    until(`h${by} removes ${name}`, scene.HEAL_MS, async () => {
      return (await scene.cli(bed.host(by), 'host', 'remove', name, '--force')).code === 0;
    });

  it('keep their containers when they meet, until one side joins the other', async () => {
    await scene.deploy(bed, 1, 'shop', WEB);
    await bed.partition([[1], [2, 3]]);
    await Promise.all([remove(1, 'h2'), remove(2, 'h1')]);
    const before = await until('each side runs both tasks', scene.HEAL_MS, async () => {
      const found = await running(bed, 'shop_web');
      return found.length === 4 && scene.idsOf(found);
    });
    await bed.healAll();
    await until('h1 hears of its removal', scene.HEAL_MS, async () =>
      (await scene.cli(bed.host(1), 'hosts')).err.includes('two meshes'),
    );
    for (const index of [1, 2, 3]) expect((await scene.cli(bed.host(index), 'ps')).code).toBe(0);
    expect(scene.idsOf(await running(bed, 'shop_web'))).toEqual(before);

    await tell(bed.host(1), 'leave', '--force');
    await tell(bed.host(1), 'join', await tell(bed.host(2), 'invite'));
    await scene.untilAllAlive(bed);
    await until('two tasks run', scene.HEAL_MS, async () => (await running(bed, 'shop_web')).length === 2);
  });
});
