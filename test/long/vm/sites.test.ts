// A rented server and one behind a home router, with the kernel's WireGuard. Each test goes on where the last
// has ended.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ok, prepareImages, WEB_IMAGE } from '../../hosts/bed.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { hostsAt } from '../../hosts/scenario.ts';
import { sitesOf } from '../../hosts/sites/sites.ts';
import { type Machines, raiseMachines, SLOW_MS, setUpMachines, USER } from '../../hosts/vm/machines.ts';
import { PACKAGES } from './packages.ts';
import { typePatiently } from './patience.ts';

const ready = await setUpMachines(console.warn, PACKAGES);
if (!ready.ok) console.warn(`left out: virtual machines, because ${ready.why}`);

const RENTED = 1;
const HOME = 2;

const webOn = (index: number) => ({
  image: WEB_IMAGE,
  hostname: `served-by-h${index}`,
  ports: [{ target: 80, published: 8080 + index, mode: 'ingress' }],
  deploy: { placement: { constraints: [`node.hostname == h${index}`] } },
});
const SHOP = { services: { rented: webOn(RENTED), home: webOn(HOME) } };
const PREPARE = 'systemctl start docker; dpkg --install /srv/debs/wireguard-tools_*.deb';

describe.skipIf(!ready.ok)('two servers at two sites', () => {
  let bed: Machines;
  const inside = async (index: number, script: string): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-ec', script]), script);
  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: SLOW_MS, interval: 2_000 });
  const stateOfHome = async () => (await hostsAt(bed.host(RENTED))).find(({ name }) => name === 'h2')?.state;

  /** Waits until the port of one host leads to the container on the other. */
  async function untilPassed(from: number, to: number): Promise<void> {
    const url = `http://shop.test:808${to}/cgi-bin/host`;
    const ask = () => visit(bed.host(from).address, url, { signal: AbortSignal.timeout(10_000) });
    await poll(ask).toMatchObject({ text: `served-by-h${to}\n` });
  }

  beforeAll(async () => {
    bed = await raiseMachines(`vm-sites-${process.pid}`, 2, PACKAGES, { home: [HOME], decoy: true });
    await Promise.all([RENTED, HOME].map((index) => inside(index, PREPARE)));
    await prepareImages(bed);
  });

  afterAll(() => bed?.down());

  it('reach the containers of each other after `host add --site`, and nothing is plain', async () => {
    await typePatiently(bed.type, `shoal host add ${USER}@${bed.host(RENTED).address}`);
    await typePatiently(bed.type, `shoal host add ${USER}@${bed.host(HOME).address} --site home`);
    writeFileSync(join(bed.laptop.dir, 'shop.json'), JSON.stringify(SHOP));
    await typePatiently(bed.type, 'shoal deploy -f ~/shop.json --timeout 15m shop');
    const { packets, bytes } = await sitesOf(bed).capture(async () => {
      await untilPassed(RENTED, HOME);
      await untilPassed(HOME, RENTED);
    });
    expect(packets.join('\n')).toContain('.7949: UDP');
    expect(bytes.includes('served-by')).toBe(false);
    for (const index of [RENTED, HOME])
      expect(await inside(index, 'ip -details link show shoalwg')).toMatch(/^ +wireguard /m);
  });

  it('follow a new home address', async () => {
    expect(await inside(RENTED, 'wg show shoalwg endpoints')).toContain(`${sitesOf(bed).homeAddress()}:`);
    const address = await sitesOf(bed).changeAddress();
    await untilPassed(RENTED, HOME);
    expect(await inside(RENTED, 'wg show shoalwg endpoints')).toContain(`${address}:`);
    await poll(stateOfHome).toBe('alive');
  });

  it('tell a stopped agent at home from a dead host, and never call its private address', async () => {
    await inside(HOME, 'systemctl stop shoal');
    await poll(stateOfHome).toBe('agent-down');
    await untilPassed(RENTED, HOME);
    await bed.kill(HOME);
    await poll(stateOfHome).toBe('failed');
    expect(await sitesOf(bed).decoyPackets()).toEqual([]);
  });
});
