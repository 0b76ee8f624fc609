// A user begins at home, adds a cloud host whose public address is not on its interface, and then a second
// host at home. All by ssh.

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { NetworkCheckInfo } from '../../../protocol/base/contract/api.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, ok, raiseBed } from '../../hosts/bed.ts';
import type { Laptop } from '../../hosts/laptop.ts';
import { run } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';
import { sitesOf } from '../../hosts/sites/sites.ts';
import { PACK_MS } from '../upgrade/released.ts';
import { makeLaptop, makeServer, withoutSshd } from '../upgrade/ssh-hosts.ts';

describe.skipIf(!available().ok || withoutSshd !== undefined)('host add', { timeout: PACK_MS }, () => {
  let bed: Bed;
  let laptop: Laptop;
  const shoal = (...args: string[]) =>
    run([join(REPO, 'cli/shoal'), ...args], { timeoutMs: PACK_MS, env: laptop.env });
  const addAtHome = (host: number) =>
    shoal('host', 'add', `ubuntu@${bed.host(host).address}`, '--site', 'home');

  beforeAll(async () => {
    bed = await raiseBed({ name: `site-add-${process.pid}`, hosts: 3, sites: { home: [2, 3], cloud: true } });
    laptop = await makeLaptop(join(bed.host(1).dir, '../laptop'));
    for (const host of bed.hosts()) await makeServer(bed, host, laptop);
  });
  afterAll(() => bed?.down());

  it('adds a cloud host to a mesh that is wholly behind NAT', async () => {
    ok(await addAtHome(2));
    ok(await shoal('host', 'add', `ubuntu@${sitesOf(bed).publicAddress(1)}`));
  });

  it('fails for a second host at home while its tunnel is blocked, and then succeeds', async () => {
    await sitesOf(bed).block('udp dport 7949');
    expect(await addAtHome(3)).toMatchObject({ code: 1, stdout: expect.stringContaining('UDP 7949') });
    await sitesOf(bed).healLine();
    ok(await addAtHome(3));
    const { pairs }: NetworkCheckInfo = JSON.parse(ok(await shoal('doctor', '--network', '--json'))).data;
    expect(pairs).toMatchObject(Array(6).fill({ encryption: 'encrypted', fault: null }));
  });
});
