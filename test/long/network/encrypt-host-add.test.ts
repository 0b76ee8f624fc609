// `shoal host add` encrypts a new mesh on public addresses, and installs WireGuard's programs. A stand-in plays apt-get.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, ok, raiseBed } from '../../hosts/bed.ts';
import type { Laptop } from '../../hosts/laptop.ts';
import { PLAIN_ENV, run } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';
import { PACK_MS } from '../upgrade/released.ts';
import { makeLaptop, makeServer, withoutSshd } from '../upgrade/ssh-hosts.ts';

/** This range is for examples, and stays on the bed's bridge. */
const publicOf = (host: number): string => `203.0.113.${host}`;

const WITHOUT_WG = `set -e
mount --bind /dev/null /usr/bin/wg
printf '#!/bin/sh\\ncase "$*" in *install*wireguard-tools) umount /usr/bin/wg ;; esac\\n' >/usr/local/bin/fake-apt
chmod +x /usr/local/bin/fake-apt
mount --bind /usr/local/bin/fake-apt /usr/bin/apt-get`;

describe.skipIf(!available().ok || withoutSshd !== undefined)('two bare hosts with public addresses', () => {
  let bed: Bed;
  let laptop: Laptop;
  async function shoal(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await run([join(REPO, 'cli/shoal'), ...args], {
      timeoutMs: PACK_MS,
      env: laptop.env,
    });
    console.info(`$ shoal ${args.join(' ')}\n${stderr}${stdout}`);
    return `${stderr}${stdout}code ${code}`;
  }
  const add = (host: number, ...flags: string[]) =>
    shoal('host', 'add', `ubuntu@${bed.host(host).address}`, '--advertise', publicOf(host), ...flags);

  beforeAll(async () => {
    bed = await raiseBed({ name: `encrypt-add-${process.pid}`, hosts: 2 });
    laptop = await makeLaptop(join(bed.host(1).dir, '../laptop'));
    for (const host of bed.hosts()) {
      await makeServer(bed, host, laptop);
      ok(
        await bed.exec(host.index, [
          'sh',
          '-c',
          `${WITHOUT_WG}\nip address add ${publicOf(host.index)}/24 dev eth0`,
        ]),
      );
    }
  });
  afterAll(() => bed?.down());

  it('become an encrypted mesh, once WireGuard may be installed', async () => {
    expect(await add(1)).toMatch(/has no wg .*--no-encrypt.*add --install-packages.*code 1$/s);
    expect(await add(1, '--install-packages')).toMatch(/slower wireguard-go.*encryption is on.*code 0$/s);
    expect(await add(2, '--no-encrypt')).toMatch(/the mesh's encryption is on.*code 1$/s);
    expect(await add(2, '--install-packages')).toMatch(/1 other host are ok\ncode 0$/);
    expect(await shoal('doctor')).toMatch(/h1 <-> h2 +encrypted.*code 0$/s);
  });

  it('become a plain mesh with --no-encrypt, which is warned of and can change over', async () => {
    for (const host of [2, 1])
      ok(await bed.exec(host, ['shoal', 'leave', '--force'], { env: { ...PLAIN_ENV, SHOAL_SOCKET: '' } }));
    const made = await add(1, '--new-mesh', '--no-encrypt');
    expect(made).toMatch(/code 0$/);
    expect(made).not.toContain('encryption is on');
    expect(await add(2)).toMatch(/is not encrypted, and uses public addresses.*code 0$/s);
    expect(await shoal('network', 'encrypt', 'on')).toMatch(/all 2 hosts is encrypted.*code 0$/s);
  });
});
