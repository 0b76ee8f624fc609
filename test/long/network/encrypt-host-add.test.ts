// `shoal host add` encrypts a new mesh, and installs WireGuard's programs. A stand-in plays apt-get.

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { NetworkCheckInfo } from '../../../protocol/base/contract/api.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, ok, raiseBed } from '../../hosts/bed.ts';
import type { Laptop } from '../../hosts/laptop.ts';
import { PLAIN_ENV, run } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';
import { PACK_MS } from '../upgrade/released.ts';
import { makeLaptop, makeServer, withoutSshd } from '../upgrade/ssh-hosts.ts';

const WITHOUT_WG = `set -e
mount --bind /dev/null /usr/bin/wg
printf '#!/bin/sh\\ncase "$*" in *install*wireguard-tools) umount /usr/bin/wg ;; esac\\n' >/usr/local/bin/fake-apt
chmod +x /usr/local/bin/fake-apt
mount --bind /usr/local/bin/fake-apt /usr/bin/apt-get`;

describe.skipIf(!available().ok || withoutSshd !== undefined)('two bare hosts', () => {
  let bed: Bed;
  let laptop: Laptop;
  const shoal = (...args: string[]) =>
    run([join(REPO, 'cli/shoal'), ...args], { timeoutMs: PACK_MS, env: laptop.env });
  const checkup = async (): Promise<NetworkCheckInfo> => JSON.parse(ok(await shoal('doctor', '--json'))).data;
  const add = (host: number, ...flags: string[]) =>
    shoal('host', 'add', `ubuntu@${bed.host(host).address}`, ...flags);

  beforeAll(async () => {
    bed = await raiseBed({ name: `encrypt-add-${process.pid}`, hosts: 2 });
    laptop = await makeLaptop(join(bed.host(1).dir, '../laptop'));
    for (const host of bed.hosts()) {
      await makeServer(bed, host, laptop);
      ok(await bed.exec(host.index, ['sh', '-c', WITHOUT_WG]));
    }
  });
  afterAll(() => bed?.down());

  it('become an encrypted mesh, once WireGuard may be installed on both', async () => {
    ok(await add(1));
    expect(await add(2)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/has no wg .*--install-packages/s),
    });
    expect(await add(2, '--no-encrypt')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('shoal network encrypt off'),
    });
    ok(await add(2, '--install-packages'));
    expect((await checkup()).pairs).toMatchObject([{ encryption: 'encrypted' }, { encryption: 'encrypted' }]);
  });

  it('become a plain mesh with --no-encrypt', async () => {
    for (const host of [2, 1])
      ok(await bed.exec(host, ['shoal', 'leave', '--force'], { env: { ...PLAIN_ENV, SHOAL_SOCKET: '' } }));
    ok(await add(1, '--new-mesh', '--no-encrypt'));
    ok(await add(2));
    expect((await checkup()).pairs.map(({ encryption }) => encryption)).toEqual([undefined, undefined]);
  });
});
