// A plain `reboot` under a real systemd: shoal's step runs while the agent, Docker and the containers still
// do.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ok } from '../../hosts/bed.ts';
import { BUSYBOX_IMAGE, imageArchive, loadImages } from '../../hosts/images.ts';
import { type Machines, raiseMachines, SLOW_MS, setUpMachines, USER } from '../../hosts/vm/machines.ts';
import { PACKAGES } from './packages.ts';
import { typePatiently } from './patience.ts';

const ready = await setUpMachines(console.warn, PACKAGES);
if (!ready.ok) console.warn(`left out: virtual machines, because ${ready.why}`);

/**
 * Notes its start and its end. The web server is slow to end, so it would be last if both got their signal at
 * once.
 */
const noting = (name: string, seconds: number) => ({
  image: BUSYBOX_IMAGE,
  command: [
    'sh',
    '-c',
    `trap 'sleep ${seconds}; echo ${name} ends >>/data/log; exit' TERM; echo starts >>/data/log; sleep 9999 & wait`,
  ],
  stop_grace_period: '1m',
  volumes: ['data:/data'],
  'x-shoal': { allow_other_writers: true },
});
const SHOP = {
  services: { db: noting('db', 0), web: { ...noting('web', 5), depends_on: ['db'] } },
  volumes: { data: {} },
};

describe.skipIf(!ready.ok)('a server with systemd', () => {
  let bed: Machines;
  const inside = async (script: string): Promise<string> =>
    ok(await bed.exec(1, ['sh', '-ec', script]), script);
  const notes = async () => (await inside('cat /var/lib/docker/volumes/shop_data/_data/log')).split('\n');

  beforeAll(async () => {
    bed = await raiseMachines(`vm-reboot-${process.pid}`, 1, PACKAGES);
    const { address, dockerSocket } = bed.host(1);
    await inside('systemctl start docker');
    await typePatiently(bed.type, `shoal host add ${USER}@${address}`);
    await loadImages(await imageArchive(dockerSocket), dockerSocket);
    writeFileSync(join(bed.laptop.dir, 'shop.json'), JSON.stringify(SHOP));
    await typePatiently(bed.type, 'shoal deploy -f ~/shop.json --timeout 15m shop');
  });

  afterAll(() => bed?.down());

  it('stops its tasks in order at a reboot, but not at a restart of the unit, and starts them again', async () => {
    await inside('systemctl is-active shoal-shutdown; systemctl restart shoal-shutdown');
    expect(await notes()).toEqual(['starts', 'starts']);
    await bed.reboot(1);
    console.info(await inside('journalctl --unit shoal-shutdown --no-pager'));
    expect((await notes()).slice(2, 4)).toEqual(['web ends', 'db ends']);
    await expect.poll(notes, { timeout: SLOW_MS, interval: 5_000 }).toHaveLength(6);
    const events = (await inside('shoal events --json')).split('\n');
    expect(events.find((line) => line.includes('host.shutdown'))).toMatch(/"detail": ?"reboot"/);
    await inside('systemctl is-active shoal-shutdown');
  });
});
