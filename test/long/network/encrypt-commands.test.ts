// The commands for encryption on real hosts, as a user meets them. Each test goes on where the last has ended.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const SHOP = `
services:
  db: { image: ${WEB_IMAGE}, networks: [back], deploy: { mode: global } }
networks:
  back: { driver_opts: { encrypted: "" } }
`;
const BLOCK = `echo 'table ip block { chain in { type filter hook prerouting priority -400; udp dport 7949 drop; }; }' | nft -f -`;
const UNBLOCK = 'nft delete table ip block';

describe.skipIf(!available().ok)('two hosts, of which one has no wg at first', () => {
  let bed: Bed;
  const sh = async (host: number, script: string) => ok(await bed.exec(host, ['sh', '-ec', script]), script);
  /** Returns all output, and the exit code in the last line. */
  async function shoal(host: number, ...args: string[]): Promise<string> {
    const { code, out, err } = await scene.cli(bed.host(host), ...args);
    console.info(`h${host}$ shoal ${args.join(' ').slice(0, 80)}\n${out}${err}`);
    return `${out}${err}code ${code}`;
  }
  const failing = (text: string) => expect.stringMatching(new RegExp(`${text}.*code 1$`, 's'));
  const passing = (text: string) => expect.stringMatching(new RegExp(`${text}.*code 0$`, 's'));
  const poll = (read: () => Promise<string>) =>
    expect.poll(read, { timeout: scene.HEAL_MS, interval: 1_000 });
  const file = (name: string): string => join(bed.host(1).dir, name);
  const invite = async () => (await scene.api(bed.host(1)).call('POST /invite', { body: {} })).data.invite;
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
    writeFileSync(file('shop.yml'), SHOP);
  });
  afterAll(() => bed?.down());

  it("make no encrypted mesh while Docker's chains are gone, and name that", async () => {
    await sh(1, 'for table in filter nat; do iptables -t $table -F; iptables -t $table -X; done');
    expect(await shoal(1, 'init', '--encrypt')).toEqual(
      failing('no mesh was made: .*systemctl restart docker'),
    );
    await bed.stopEngine(1);
    await bed.startEngine(1);
  });

  it('only the host with wg makes an encrypted mesh, and the other joins it only by force', async () => {
    expect(await shoal(2, 'init', '--encrypt')).toEqual(
      failing('no mesh was made: .*install wireguard-tools'),
    );
    expect(await shoal(1, 'init', '--encrypt')).toEqual(passing('whose network is encrypted.*wireguard-go'));
    expect(await shoal(2, 'join', await invite())).toEqual(failing('not joined: .*install wireguard-tools'));
    expect(await shoal(2, 'join', '--force', await invite())).toEqual(passing('warning: .*cut off'));
    await poll(() => shoal(1, 'doctor')).toEqual(failing('h1 <-> h2 +cut off.*h2 has no WireGuard'));
    expect(await shoal(1, 'hosts')).toMatch(/h2 +alive, cannot encrypt/);
  });

  it('refuse encrypted networks while encryption is off, and `on` while wg is missing', async () => {
    expect(await shoal(1, 'network', 'encrypt', 'off')).toEqual(passing('is not encrypted'));
    expect(await shoal(1, 'network', 'encrypt', 'on')).toEqual(failing('h2 has no WireGuard'));
    expect(await shoal(1, 'deploy', '-f', file('shop.yml'), 'shop')).toEqual(
      failing('`shoal network encrypt on`'),
    );
    expect((await create()).stderr).toContain('`shoal network encrypt on`');
  });

  it('refuse `on` while wg may not read its configuration, and name that', async () => {
    writeFileSync(file('confined'), '#!/bin/sh\necho fopen: Permission denied >&2; exit 1\n', {
      mode: 0o755,
    });
    await sh(2, `umount /usr/bin/wg; mount --bind ${file('confined')} /usr/bin/wg`);
    await poll(() => shoal(1, 'network', 'encrypt', 'on')).toEqual(
      failing('h2 has a WireGuard that fails: .*Permission denied'),
    );
  });

  it('name the pair while its port is blocked, and change over once it is open', async () => {
    await sh(2, `umount /usr/bin/wg; ${BLOCK}`);
    await poll(() => shoal(1, 'network', 'encrypt', 'on', '--timeout', '3s')).toEqual(
      failing('h1 <-> h2 is not'),
    );
    expect(await shoal(1, 'doctor')).toEqual(failing('changing over.*allow UDP 7949'));
    await sh(2, UNBLOCK);
    expect(await shoal(2, 'network', 'encrypt', 'on')).toEqual(passing('all 2 hosts is encrypted'));
    await poll(() => shoal(1, 'doctor')).toEqual(passing('encrypted: 1 of 1 pairs'));
    await sh(2, BLOCK);
    await poll(() => shoal(1, 'doctor')).toEqual(failing('h1 <-> h2 +down'));
    await sh(2, UNBLOCK);
    expect(await shoal(2, 'events')).toContain('encryption between hosts was turned on');
  });

  it('then take encrypted networks, which keep encryption on', async () => {
    ok(await create());
    expect(await shoal(1, 'deploy', '-f', file('shop.yml'), 'shop')).toEqual(passing(''));
    expect(await shoal(2, 'network', 'ls')).toMatch(
      /shop_back +yes +encrypted +shop_db\nvault +yes +encrypted/,
    );
    expect(await shoal(2, 'network', 'encrypt', 'off')).toEqual(failing('of shop_back, vault'));
  });

  it('start no task after a boot before the tunnel leads into WireGuard', async () => {
    await bed.kill(2);
    await bed.raise(2, { agent: false });
    const tasks = async () => ok(await bed.docker(2, 'ps', '--quiet'));
    expect(await tasks()).toBe('');
    await bed.startAgent(2);
    await expect.poll(tasks, { timeout: scene.HEAL_MS, interval: 50 }).not.toBe('');
    expect(await sh(2, 'bridge fdb show dev shoalvx')).not.toContain(bed.host(1).address);
    expect(await sh(2, 'nft list chain ip shoal leaving')).toContain('drop');
    await poll(() => shoal(1, 'doctor')).toEqual(passing('encrypted: 1 of 1 pairs'));
  });

  it('call a host cut off whose agent starts without the overlay network', async () => {
    await bed.stopAgent(2);
    await bed.startAgent(2, { extraFlags: ['--network', 'none'] });
    await poll(() => shoal(1, 'doctor')).toEqual(failing('h1 <-> h2 +cut off.*h2 has no overlay network'));
    expect(await shoal(1, 'network', 'ls')).toMatch(/shop_back +partly/);
    await bed.stopAgent(2);
    await bed.startAgent(2);
    await poll(() => shoal(1, 'doctor')).toEqual(passing('encrypted: 1 of 1 pairs'));
  });

  it('restore the setting before the services, or no service', async () => {
    expect(await shoal(1, 'backup', file('mesh.json'))).toEqual(passing(''));
    for (const host of [2, 1]) expect(await shoal(host, 'leave', '--force')).toEqual(passing(''));
    await sh(1, 'mount --bind /dev/null /usr/bin/wg');
    expect(await shoal(1, 'init')).toEqual(passing(''));
    for (const flags of [['--dry-run'], []])
      expect(await shoal(1, 'restore', ...flags, file('mesh.json'))).toEqual(
        failing('encryption is not restored'),
      );
    expect(await scene.servicesAt(bed.host(1))).toEqual([]);
    await sh(1, 'umount /usr/bin/wg');
    expect(await shoal(1, 'restore', file('mesh.json'))).toContain('shop_db');
    expect(await shoal(1, 'network', 'ls')).toMatch(
      /shop_back +yes +encrypted +shop_db\nvault +yes +encrypted/,
    );
  });
});
