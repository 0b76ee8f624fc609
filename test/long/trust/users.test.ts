// Users come in by Debian's sshd and the account that the installer makes. Each test goes on where the last has ended.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { REPO } from '../../hosts/agent.ts';
import { failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { SHOP_APPS, writeVersion } from '../../hosts/apps/shop.ts';
import { type Bed, ok, type Result, raiseBed } from '../../hosts/bed.ts';
import { createLaptop, type Laptop } from '../../hosts/laptop.ts';
import { registryAvailable, registryOf } from '../../hosts/registry.ts';
import { must, PLAIN_ENV, run } from '../../hosts/run.ts';
import { PACK_MS } from '../upgrade/released.ts';
import { makeLaptop, makeServer, withoutSshd } from '../upgrade/ssh-hosts.ts';

const ready = await registryAvailable();
const SHOAL = join(REPO, 'cli/shoal');
const IMAGE = '127.0.0.1:5000/shop';
const refused = (why: string) => ({ code: 1, stderr: expect.stringContaining(why) });

describe.skipIf(!ready.ok || withoutSshd !== undefined)('an admin, a CI job and three hosts', () => {
  let [bed, admin, ci, shop] = [] as unknown as [Bed, Laptop, Laptop, Example];
  let release = '1';
  const at = (index: number): string => bed.host(index).address;
  async function typed(laptop: Laptop, ...argv: string[]): Promise<Result> {
    const result = await run(['env', '-C', shop.folder, ...argv], {
      timeoutMs: PACK_MS,
      env: { ...laptop.env, RELEASE: release },
    });
    console.info(`$ ${argv.join(' ')}\n${result.stderr}${result.stdout}`);
    return result;
  }
  const shoal = (laptop: Laptop, line: string) => typed(laptop, SHOAL, ...line.split(' '));
  const inside = async (index: number, script: string) =>
    ok(await bed.exec(index, ['sh', '-c', script], { env: { ...PLAIN_ENV } }));
  async function publish(version: string): Promise<void> {
    release = version;
    if (version !== '1') writeVersion(shop, version);
    ok(await bed.docker(2, 'build', '--tag', `${IMAGE}:${version}`, join(shop.folder, 'app')));
    ok(await bed.docker(2, 'push', `${IMAGE}:${version}`));
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: `e2e-users-${process.pid}`, hosts: 3, apps: SHOP_APPS });
    admin = await makeLaptop(join(bed.host(1).dir, '../laptop'));
    ci = await createLaptop(join(bed.host(1).dir, '../ci'));
    await must(['cp', join(admin.dir, 'known'), ci.dir]);
    await Promise.all(bed.hosts().map((host) => makeServer(bed, host, admin)));
    await inside(3, 'useradd shoal');
    await registryOf(bed, 5000).start();
    shop = copyExample(bed, 'shop');
    shop.edit('compose.yml', /build: .\/app/g, `image: ${IMAGE}:$RELEASE`);
    await publish('1');
    for (const index of [1, 2, 3]) ok(await shoal(admin, `host add ubuntu@${at(index)}`));
  });

  afterAll(() => bed?.down());

  it('leave a foreign account alone, and say so', async () => {
    // The data stays away from the host that dies below.
    ok(await shoal(admin, 'host pause h1'));
    ok(await shoal(admin, 'deploy --timeout 5m'));
    ok(await shoal(admin, 'host activate h1'));
    expect(await shoal(admin, `user add ci ${ci.dir}/user.pub --role deploy --stack shop`)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('admitted on h1, h2:'),
      stderr: expect.stringContaining(
        'h3 admits no users: it has an account shoal that the installer has not made',
      ),
    });
    expect(await shoal(ci, `-H ssh://shoal@${at(3)} ps`)).toMatchObject(refused('the log of its sshd'));
    await inside(3, 'userdel shoal && sh /opt/shoal/current/cli/install/install.sh --installed');
    await expect.poll(async () => (await shoal(admin, 'user ls')).stdout).toContain('h1, h2, h3');
    expect(ok(await shoal(admin, 'user ls'))).toContain(
      (await must(['ssh-keygen', '-lf', `${ci.dir}/user.pub`])).split(' ')[1],
    );
  });

  it('give the key no command, shell, sftp, forwarded port or socket, and no other account the socket', async () => {
    const ssh = (...args: string[]) => typed(ci, 'ssh', '-l', 'shoal', at(1), ...args);
    for (const args of [
      ['id'],
      ['-tt'],
      ['-s', 'sftp'],
      ['shoal __connect --as other'],
      ['-W', '127.0.0.1:7080'],
      ['-N', '-o', 'ExitOnForwardFailure=yes', '-R', '9999:127.0.0.1:1'],
    ]) {
      const { code, stdout } = await ssh(...args);
      expect([code === 0, stdout], args.join(' ')).toEqual([false, '']);
    }
    const local = join(ci.dir, 'forwarded.sock');
    const forwarding = spawn(
      'ssh',
      ['-N', '-L', `${local}:/var/lib/shoal-users/run/users.sock`, `shoal@${at(1)}`],
      { env: ci.env },
    );
    const complaint = once(forwarding.stderr, 'data');
    await expect.poll(() => existsSync(local)).toBe(true);
    expect(await text(connect(local))).toBe('');
    expect(String(await complaint)).toContain('open failed');
    forwarding.kill();
    expect(await typed(ci, 'docker', '-H', `ssh://shoal@${at(1)}`, 'ps')).toMatchObject(
      refused('has the role deploy'),
    );
    expect(await inside(1, 'runuser -u ubuntu -- ls /var/lib/shoal-users/run 2>&1 || true')).toContain(
      'Permission denied',
    );
  });

  it('let CI release the shop without a failed order, but not make it privileged', async () => {
    ok(await shoal(ci, `context add ${[1, 2, 3].map((index) => `ssh://shoal@${at(index)}`).join(' ')}`));
    // The refusal comes first, so that other hosts have its event long before h1 dies.
    shop.edit('compose.yml', '    image: nginx\n', '    image: nginx\n    privileged: true\n');
    expect(await shoal(ci, 'deploy')).toMatchObject(refused('may not give shop_web `privileged`'));
    shop.edit('compose.yml', '    privileged: true\n', '');
    await publish('2');
    const customers = startCustomers(bed.hosts());
    const orders = await customers
      .during(async () => void ok(await shoal(ci, 'deploy --timeout 5m')))
      .finally(() => customers.stop());
    expect(failuresOf(orders)).toEqual([]);
    expect(ok(await shoal(ci, 'exec shop_db psql -U shop -Atc \\l'))).toContain('shop');
  });

  it('take the next host when one dies, which keeps who did what', async () => {
    await bed.kill(1);
    expect(await shoal(ci, 'scale shop_app=2 --timeout 5m')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('note: using'),
    });
    const events = ok(await shoal(admin, 'events --user ci'));
    for (const line of [
      /shop_app was changed \(image.*through h1/,
      /run in shop_db.1, by the user ci through h1/,
      /a request was refused: .*privileged/,
    ])
      expect(events).toMatch(line);
  });

  it("end an open shell with the user, and give an admin's key Docker's API", async () => {
    const shell = spawn(SHOAL, ['exec', '-i', 'shop_cache', 'sh'], { env: ci.env });
    const closed = once(shell, 'close');
    shell.stdin.write('echo open\n');
    await once(shell.stdout, 'data');
    expect(await shoal(admin, 'user rm ci')).toMatchObject(refused('h1 may admit ci as before'));
    expect((await closed)[0]).not.toBe(0);
    expect(await shoal(ci, `-H ssh://shoal@${at(3)} ps`)).toMatchObject(refused('accepts none of our keys'));
    await shoal(admin, `user add lead ${ci.dir}/user.pub --role admin`);
    expect(ok(await typed(ci, 'docker', '-H', `ssh://shoal@${at(2)}`, 'service', 'ls'))).toContain(
      'shop_web',
    );
  });

  it('lose the account with shoal', async () => {
    await inside(3, 'sh /opt/shoal/current/cli/install/install.sh --uninstall');
    expect(await inside(3, 'grep ^shoal: /etc/passwd /etc/group; ls -A /var/lib/shoal-users')).toBe('');
  });
});
