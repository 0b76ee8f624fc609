// The overlay network works between hosts behind NAT, and between hosts that reach each other by a VPN only.
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Bed, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { formMesh } from '../../hosts/mesh.ts';
import { fetchFrom, placed } from '../../hosts/reach.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { type Internet, type Machine, openInternet, unplug } from '../../hosts/shapes.ts';

const SHOP = `
services:
  web: { image: shoal/web:test, deploy: { mode: global } }
`;
const patiently = { timeout: scene.HEAL_MS };

describe.skipIf(!available().ok)('the overlay network', () => {
  let bed: Bed;
  let internet: Internet;
  let machines: Machine[];

  beforeEach(async () => {
    [bed, internet] = await Promise.all([
      raiseBed({ name: `shapes-${process.pid}`, hosts: 2 }),
      openInternet(),
    ]);
    await prepareImages(bed);
    machines = await Promise.all([1, 2].map((index) => unplug(bed, index)));
  });
  afterEach(async () => {
    internet?.end();
    await bed?.down();
  });

  /** An empty address takes back the one that beds give. */
  const startAgents = (addresses = ['', '']): Promise<unknown> =>
    Promise.all(
      addresses.map((address, at) => bed.startAgent(at + 1, { extraFlags: ['--advertise', address] })),
    );

  async function untilWorking(addresses: string[]): Promise<void> {
    const listed = async (index: number) =>
      (await scene.hostsAt(bed.host(index))).map(({ address }) => address);
    for (const index of [1, 2]) await expect.poll(() => listed(index), patiently).toEqual(addresses);
    const tasks = await Promise.all((await running(bed, 'shop_web')).map((one) => placed(bed, one)));
    expect(tasks).toHaveLength(2);
    for (const from of tasks)
      for (const to of tasks.filter((other) => other !== from))
        await expect.poll(() => fetchFrom(bed, from, to.address), patiently).toBe(from.address);
    // `doctor` sends packets of the full size.
    const pairs = async () =>
      (await scene.api(bed.host(1)).call('GET /network', { deadlineMs: 60_000 })).data.pairs;
    await expect
      .poll(pairs, patiently)
      .toMatchObject([1, 2].map(() => ({ fault: null, overlayMs: expect.any(Number) })));
  }

  it('works between hosts behind 1:1 NAT', async () => {
    const outer = await Promise.all(machines.map((machine) => internet.putBehindNat(machine, true)));
    await startAgents(outer);
    await formMesh(bed, { isEncrypted: true });
    await scene.deploy(bed, 1, 'shop', SHOP);
    await untilWorking(outer);
  });

  it('works over a VPN without any flag, also if the VPN comes up after the agents', async () => {
    await Promise.all(machines.map((machine) => internet.putBehindNat(machine, false)));
    const inner = await Promise.all(machines.map(internet.addVpn));
    await startAgents();
    await formMesh(bed, { isEncrypted: true });
    await scene.deploy(bed, 1, 'shop', SHOP);
    await untilWorking(inner);

    await Promise.all([1, 2].map((index) => bed.stopAgent(index)));
    await Promise.all(machines.map(internet.removeVpn));
    await startAgents();
    await Promise.all(machines.map(internet.addVpn));
    await untilWorking(inner);
  });
});
