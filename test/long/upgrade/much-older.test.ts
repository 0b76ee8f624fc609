// A mesh of release 0.6.0 in which one host has skipped a release. Each test goes on where the last has
// ended.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { happeningsOf, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { prepareRelease, shoalOf, treeOf } from './released.ts';

const ready = await prepareRelease('0.6.0');
if (!ready.ok) console.warn(`left out: a mesh with hosts of release 0.6.0, because ${ready.why}`);

const STACK = `services: { web: { image: ${WEB_IMAGE}, deploy: { mode: global } } }`;

describe.skipIf(!ready.ok)("today's agent beside two of release 0.6.0", () => {
  let bed: Bed;
  let upgradedAt: number;

  const older = async (index: number, args: string[], input = ''): Promise<string> =>
    ok(await bed.exec(index, [shoalOf('0.6.0'), ...args], { input }));
  const update = () => scene.cli(bed.host(1), 'update', 'shop_web', '--env', 'A=b', '--json');
  const expectRefusal = async () => expect(JSON.parse((await update()).out).error.code).toBe('NOT_ALLOWED');

  async function upgrade(index: number): Promise<void> {
    await bed.stopAgent(index);
    await bed.startAgent(index);
  }

  async function expectTooOld(names: string[]): Promise<void> {
    const problems = async (): Promise<string[]> => {
      const { data } = await scene.api(bed.host(1)).call('GET /alerts', {});
      const lines = data.map(({ kind, severity, subject }) => `${kind} ${severity} ${subject.name}`);
      return lines.filter((line) => line.startsWith('host-too-old')).toSorted();
    };
    const expected = names.map((name) => `host-too-old critical ${name}`);
    await expect.poll(problems, { timeout: scene.HEAL_MS, interval: 300 }).toEqual(expected);
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: scene.freeName('much-older'), hosts: 3 });
    await prepareImages(bed);
    await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index, { tree: treeOf('0.6.0') })));
    await older(1, ['init']);
    const invite = await older(1, ['invite']);
    for (const index of [2, 3]) await older(index, ['join', invite]);
    await scene.untilAllAlive(bed);
    await older(1, ['deploy', '--timeout', '170s', '-f', '-', 'shop'], STACK);
    upgradedAt = Date.now();
    await upgrade(1);
    await scene.untilAllAlive(bed);
  });

  afterAll(() => bed?.down());

  it('keeps all containers running, names both hosts, and refuses changes to services', async () => {
    await expectTooOld(['h2', 'h3']);
    expect(await scene.cli(bed.host(1), 'status')).toMatchObject({ code: 1 });
    await expectRefusal();
    expect(await tell(bed.host(1), 'exec', 'shop_web.h2', 'echo', 'here')).toBe('here');
    expect(await running(bed, 'shop_web')).toHaveLength(3);
    expect(await happeningsOf(bed, upgradedAt)).toEqual([]);
  });

  it('names a host no more after its removal', async () => {
    await tell(bed.host(1), 'host', 'remove', '--force', 'h3');
    await expectTooOld(['h2']);
    await expectRefusal();
  });

  it('takes changes again after the upgrade of the other', async () => {
    await bed.stopAgent(3);
    await upgrade(2);
    await expectTooOld([]);
    await scene.untilAllAlive(bed);
    const happenings = await happeningsOf(bed, upgradedAt);
    expect(happenings.filter(({ host }) => host !== 3)).toEqual([]);
    expect(await update()).toMatchObject({ code: 0 });
  });
});
