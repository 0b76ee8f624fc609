// The commands for encryption on real hosts, as a user meets them. Each test goes on where the last has
// ended.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { doctorAt, eventsAt, problemsAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const SHOP = `
services:
  db: { image: ${WEB_IMAGE}, networks: [back], deploy: { mode: global } }
networks:
  back: { driver_opts: { encrypted: "" } }
`;
const ENCRYPTED_NETWORKS = [
  { name: 'shop_back', traffic: 'encrypted', needsEncryption: true, services: ['shop_db'] },
  { name: 'vault', traffic: 'encrypted', needsEncryption: true },
];

describe.skipIf(!available().ok)('two hosts, of which one has no wg at first', () => {
  let bed: Bed;
  const sh = async (host: number, script: string) => ok(await bed.exec(host, ['sh', '-ec', script]), script);
  const shoal = (host: number, ...args: string[]) => scene.cli(bed.host(host), ...args);
  const failureWith = (name: string) => ({ code: 1, err: expect.stringContaining(name) });
  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: scene.HEAL_MS, interval: 1_000 });
  const untilPairsAre = (encryption: string, code: number) =>
    poll(() => doctorAt(bed.host(1), '--network')).toMatchObject({
      code,
      pairs: [{ encryption }, { encryption }],
    });
  const networks = async () => JSON.parse(await tell(bed.host(1), 'network', 'ls', '--json')).data;
  const file = (name: string): string => join(bed.host(1).dir, name);
  const invite = () => tell(bed.host(1), 'invite');
  const create = () =>
    bed.exec(1, [
      'docker',
      '-H',
      `unix://${bed.host(1).shoalSocket}`,
      ...'network create -d overlay --opt encrypted vault'.split(' '),
    ]);

  beforeAll(async () => {
    bed = await raiseBed({ name: `encrypt-${process.pid}`, hosts: 2, agents: true });
    await prepareImages(bed);
    await sh(2, 'mount --bind /dev/null /usr/bin/wg');
  });
  afterAll(() => bed?.down());

  it("make no encrypted mesh while Docker's chains are gone, and name that", async () => {
    await sh(1, 'for table in filter nat; do iptables -t $table -F; iptables -t $table -X; done');
    expect(await shoal(1, 'init', '--encrypt')).toMatchObject(failureWith('systemctl restart docker'));
    await bed.stopEngine(1);
    await bed.startEngine(1);
  });

  it('the host without wg works alone, and nobody can join it', async () => {
    expect(await shoal(2, 'init', '--encrypt')).toMatchObject(failureWith('wireguard-tools'));
    await tell(bed.host(2), 'init');
    await scene.deploy(bed, 2, 'shop', SHOP);
    await tell(bed.host(2), 'status');
    await tell(bed.host(2), 'doctor', '--network');
    const refused = await shoal(1, 'join', await tell(bed.host(2), 'invite'));
    expect(refused).toMatchObject(failureWith('h2 has no WireGuard'));
    await tell(bed.host(2), 'leave', '--force');
  });

  it('a host whose port is blocked gets no task, and its join ends with 1', async () => {
    const rule = 'PREROUTING -t raw -p udp --dport 7949 -j DROP';
    await sh(2, `umount /usr/bin/wg; iptables -I ${rule}`);
    await tell(bed.host(1), 'init');
    await scene.deploy(bed, 1, 'shop', SHOP);
    expect(await shoal(2, 'join', await invite())).toMatchObject(failureWith('UDP 7949'));
    await poll(() => problemsAt(bed.host(1))).toContain('cut-off h2');
    expect(await running(bed, 'shop_db')).toMatchObject([{ host: 1 }]);
    await sh(2, `iptables -D ${rule}`);
    await poll(() => running(bed, 'shop_db')).toHaveLength(2);
    for (const host of [2, 1]) await tell(bed.host(host), 'leave', '--force');
    await sh(2, 'mount --bind /dev/null /usr/bin/wg');
  });

  it('the host without wg joins a new mesh only by force', async () => {
    await tell(bed.host(1), 'init');
    expect(await shoal(2, 'join', await invite())).toMatchObject(failureWith('wireguard-tools'));
    const forced = await shoal(2, 'join', '--force', await invite());
    expect(forced).toMatchObject({ code: 0, err: expect.stringContaining('wireguard-tools') });
    await untilPairsAre('cut-off', 1);
  });

  it('refuse encrypted networks while encryption is off, and `on` while wg may not read its configuration', async () => {
    await tell(bed.host(1), 'network', 'encrypt', 'off');
    expect(await create()).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('shoal network encrypt on'),
    });
    writeFileSync(file('confined'), '#!/bin/sh\necho fopen: Permission denied >&2; exit 1\n', {
      mode: 0o755,
    });
    await sh(2, `umount /usr/bin/wg; mount --bind ${file('confined')} /usr/bin/wg`);
    await poll(() => shoal(1, 'network', 'encrypt', 'on')).toMatchObject(failureWith('Permission denied'));
  });

  it('change over once wg works, and then take encrypted networks', async () => {
    await sh(2, 'umount /usr/bin/wg');
    await poll(() => shoal(1, 'network', 'encrypt', 'on')).toMatchObject({ code: 0 });
    await untilPairsAre('encrypted', 0);
    expect((await eventsAt(bed.host(2))).map(({ kind }) => kind)).toContain('encryption.on');
    ok(await create());
    await scene.deploy(bed, 1, 'shop', SHOP);
    expect(await networks()).toMatchObject(ENCRYPTED_NETWORKS);
  });

  it('start no task after a boot before the tunnel leads into WireGuard', async () => {
    await bed.kill(2);
    await bed.raise(2, { agent: false });
    const tasks = async () => (await running(bed, 'shop_db')).filter(({ host }) => host === 2);
    expect(await tasks()).toEqual([]);
    await bed.startAgent(2);
    await expect.poll(tasks, { timeout: scene.HEAL_MS, interval: 50 }).toHaveLength(1);
    expect(await sh(2, 'bridge fdb show dev shoalvx')).not.toContain(bed.host(1).address);
    expect(await sh(2, 'nft list chain ip shoal leaving')).toContain('drop');
    await untilPairsAre('encrypted', 0);
  });

  it('restore the setting before the services, or no service', async () => {
    await tell(bed.host(1), 'backup', file('mesh.json'));
    for (const host of [2, 1]) await tell(bed.host(host), 'leave', '--force');
    const restart = (...extraFlags: string[]) =>
      bed.stopAgent(1).then(() => bed.startAgent(1, { extraFlags }));
    await restart('--network', 'none');
    await tell(bed.host(1), 'init');
    for (const flags of [['--dry-run'], []]) {
      const { code, out, err } = await shoal(1, 'restore', ...flags, file('mesh.json'));
      expect([code, out + err]).toEqual([1, expect.stringContaining('shoal network encrypt off')]);
    }
    expect(await scene.servicesAt(bed.host(1))).toEqual([]);
    await restart();
    await shoal(1, 'restore', file('mesh.json'));
    expect(await networks()).toMatchObject(ENCRYPTED_NETWORKS);
  });
});
