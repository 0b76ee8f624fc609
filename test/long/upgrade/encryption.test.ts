// A plain mesh of the previous release is upgraded while UDP 7949 is blocked. Each test goes on where the
// last has ended.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { problemsAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import { placed } from '../../hosts/reach.ts';
import * as scene from '../../hosts/scenario.ts';
import { countMarksBetween } from '../../hosts/wire.ts';
import { downgradeHost, prepareRelease, startReleasedAgent, upgradeHost } from './released.ts';

const SHOP = `services: { each: { image: ${WEB_IMAGE}, deploy: { mode: global } } }`;
/** On h1, which keeps its power and so its rules. */
const BLOCK = 'PREROUTING -t raw -p udp --dport 7949 -j DROP';

const ready = await prepareRelease();

describe.skipIf(!ready.ok)('a plain mesh of the previous release', () => {
  let bed: Bed;
  const sh = async (host: number, script: string) => ok(await bed.exec(host, ['sh', '-ec', script]), script);
  const poll = <T>(read: () => Promise<T>) =>
    expect.poll(read, { timeout: 2 * scene.HEAL_MS, interval: 500 });
  const traffic = async () =>
    (await scene.api(bed.host(1)).call('GET /networks/encryption', {})).data.traffic;
  const ids = async () => scene.idsOf(await running(bed, 'shop_each'));

  async function marksOnWire(): Promise<number> {
    const tasks = await until('both tasks run', scene.HEAL_MS, async () => {
      const found = await running(bed, 'shop_each');
      return found.length === 2 ? Promise.all(found.map((one) => placed(bed, one))) : undefined;
    });
    return countMarksBetween(bed, tasks);
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: scene.freeName('upgrade-wg'), hosts: 2 });
    await Promise.all([prepareImages(bed), startReleasedAgent(bed, 1), startReleasedAgent(bed, 2)]);
    await sh(1, `iptables -I ${BLOCK}`);
    await tell(bed.host(1), 'init');
    await tell(bed.host(2), 'join', await tell(bed.host(1), 'invite'));
    await scene.deploy(bed, 1, 'shop', SHOP);
  });
  afterAll(() => bed?.down());

  it('stays plain and working while the port is blocked, and `status` names the pair', async () => {
    for (const host of [1, 2]) {
      await upgradeHost(bed, host);
      expect(await marksOnWire()).toBeGreaterThan(0);
    }
    await poll(() => problemsAt(bed.host(1))).toEqual(expect.arrayContaining(['unencrypted h2']));
    expect(await scene.cli(bed.host(1), 'status')).toMatchObject({
      code: 1,
      out: expect.stringMatching(/h[12] with h[12].*UDP 7949.*shoal network encrypt off/s),
    });
    await tell(bed.host(1), 'status', 'shop');
  });

  it('still works after a power cut', async () => {
    await bed.kill(2);
    await poll(() => problemsAt(bed.host(1))).toContain('host-failed h2');
    await bed.raise(2);
    expect(await marksOnWire()).toBeGreaterThan(0);
    expect(await traffic()).toBe('plain');
  });

  it('switches by itself once the port is open, and replaces no container', async () => {
    const before = await ids();
    await sh(1, `iptables -D ${BLOCK}`);
    await poll(traffic).toBe('encrypted');
    expect(await marksOnWire()).toBe(0);
    await poll(() => problemsAt(bed.host(1))).toEqual([]);
    expect(await ids()).toEqual(before);
  });

  it('stays encrypted beside a host that goes back to the previous release, and is upgraded again', async () => {
    await downgradeHost(bed, 2);
    expect(await marksOnWire()).toBe(0);
    await upgradeHost(bed, 2);
    expect(await marksOnWire()).toBe(0);
  });
});
