// A removal by release 0.2 becomes a revocation at the upgrade, and then hosts are removed in each way that users have (rules T8, T9).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { formMesh, tell } from '../../hosts/mesh.ts';
import { run } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { prepareRelease, startReleasedAgent } from '../upgrade/released.ts';
import { joinAfterRemoval, untilLeft } from './removed.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: removals by release 0.2, because ${ready.why}`);

const EACH = 'services: { web: { image: shoal/web:test, stop_grace_period: 1s, deploy: { mode: global } } }';

describe.skipIf(!ready.ok)('a mesh that began with release 0.2', () => {
  let bed: Bed;

  const shoal = (index: number, ...args: string[]) => tell(bed.host(index), ...args);
  const cli = (index: number, ...args: string[]) => scene.cli(bed.host(index), ...args);
  const poll = <T>(look: () => Promise<T>) => expect.poll(look, { timeout: scene.HEAL_MS, interval: 300 });
  const hostsAt = async (index: number) =>
    (await scene.hostsAt(bed.host(index))).map(({ name, state }) => `${name} ${state}`);
  const servicesAt = async (index: number) =>
    (await scene.servicesAt(bed.host(index))).map(({ name }) => name).toSorted();
  // The agent of 0.2 on h3 leaves a container behind that it is starting when it hears of its removal.
  const idsOf = async (service: string) =>
    scene.idsOf((await running(bed, service)).filter(({ host }) => host !== 3));
  const holdsRevocation = async (index: number) =>
    (await run(['grep', '-rq', 'revocation', `${bed.host(index).dataDir}/store`])).code === 0;
  const upgrade = (index: number) => bed.stopAgent(index).then(() => bed.startAgent(index));
  const joinAgain = async (...hosts: number[]) => {
    for (const index of hosts)
      expect(await joinAfterRemoval(bed.host(index), await shoal(1, 'invite'))).toMatchObject({ code: 0 });
    await scene.untilAllAlive(bed);
  };

  beforeAll(async () => {
    bed = await raiseBed({ name: `older-removals-${process.pid}`, hosts: 3 });
    await Promise.all([prepareImages(bed), ...[1, 2, 3].map((index) => startReleasedAgent(bed, index))]);
    await formMesh(bed);
    await scene.untilAllAlive(bed);
    await scene.deploy(bed, 3, 'shop', EACH);
  });

  afterAll(() => bed?.down());

  it('revokes a host that was removed before the upgrade, and replaces no container', async () => {
    const before = await idsOf('shop_web');
    expect(before).toHaveLength(2);
    const ownInvite = await shoal(3, 'invite');
    await bed.partition([[1, 2], [3]]);
    await poll(() => hostsAt(1)).toContain('h3 failed');
    await shoal(1, 'host', 'remove', 'h3');
    expect(await holdsRevocation(1)).toBe(false);
    await upgrade(1);
    await poll(() => holdsRevocation(1)).toBe(true);
    for (const args of [['hosts'], ['doctor']]) {
      const { out, err } = await cli(1, ...args);
      expect(out + err).toMatch(/obey no revocation.* h2 is below it/);
    }

    await scene.deploy(bed, 3, 'late', EACH, '--detach');
    await bed.healAll();
    await untilLeft(bed.host(3));
    await poll(() => servicesAt(2)).toEqual(['late_web', 'shop_web']);
    await shoal(2, 'config', 'set', 'after', import.meta.filename);
    await poll(() => shoal(1, 'config', 'ls')).toContain('after');
    expect(await servicesAt(1)).toEqual(['shop_web']);

    await upgrade(2);
    await poll(() => servicesAt(2)).toEqual(['shop_web']);
    await poll(() => idsOf('late_web')).toEqual([]);
    expect((await joinAfterRemoval(bed.host(3), ownInvite)).code).toBe(1);
    expect(await hostsAt(1)).toEqual(['h1 alive', 'h2 alive']);
    expect(await idsOf('shop_web')).toEqual(before);
  });

  it('`docker node rm` puts a live host of 0.2 out only with --force', async () => {
    await shoal(3, 'join', await shoal(1, 'invite'));
    await scene.untilAllAlive(bed);
    const nodeRm = (...args: string[]) => dockerAt(bed.host(1), ['node', 'rm', ...args]);
    expect(await nodeRm('h3')).toMatchObject({ code: 1, stderr: expect.stringContaining('add --force') });
    expect(await shoal(1, 'hosts')).toContain('h3');
    ok(await nodeRm('--force', 'h3'));
    await untilLeft(bed.host(3));
    await poll(() => hostsAt(2)).toEqual(['h1 alive', 'h2 alive']);
  });

  it('`host remove` names a host of 0.2 that stays, and takes several live hosts with --force', async () => {
    await joinAgain(3);
    expect((await cli(1, 'host', 'remove', '--force', 'h2')).err).toContain(
      'h3 runs an older version that obeys no revocation',
    );
    await joinAgain(2);
    const refused = await cli(1, 'host', 'remove', 'h2', 'h3');
    expect([refused.code, refused.err]).toEqual([1, expect.stringContaining('add --force')]);
    expect((await cli(1, 'host', 'remove', '--force', 'h2', 'h9')).code).toBe(1);
    expect(await hostsAt(1)).toHaveLength(3);
    expect(await shoal(1, 'host', 'remove', '--force', 'h2', 'h3')).toContain(
      'removed host h2\nremoved host h3\nsaved on this host',
    );
    await Promise.all([2, 3].map((index) => untilLeft(bed.host(index))));
    await poll(() => idsOf('shop_web')).toHaveLength(1);
  });

  it('removes two dead hosts one after the other without --force', async () => {
    await joinAgain(2, 3);
    await bed.partition([[1], [2], [3]]);
    await poll(() => hostsAt(1)).toEqual(['h1 alive', 'h2 failed', 'h3 failed']);
    expect(await cli(1, 'host', 'remove', 'h2')).toMatchObject({
      code: 0,
      err: expect.stringContaining('h3 does not answer'),
    });
    ok(await dockerAt(bed.host(1), ['node', 'rm', 'h3']));
    expect(await hostsAt(1)).toEqual(['h1 alive']);
  });
});
