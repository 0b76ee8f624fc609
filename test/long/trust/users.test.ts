// Users come in by Debian's sshd and the account that the installer makes, and a worker by `host add`. Each
// test goes on where the last has ended.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EventInfo } from '../../../protocol/base/contract/api.ts';
import type { UserInfo } from '../../../protocol/base/contract/users.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, ok, prepareImages, type Result, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { createLaptop, type Laptop } from '../../hosts/laptop.ts';
import { must, PLAIN_ENV, run } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';
import { PACK_MS } from '../upgrade/released.ts';
import { makeLaptop, makeServer, withoutSshd } from '../upgrade/ssh-hosts.ts';

const SHOAL = join(REPO, 'cli/shoal');
const WORKER = 3;

describe.skipIf(!available().ok || withoutSshd !== undefined)('an admin, a CI job and three hosts', () => {
  let bed: Bed;
  let admin: Laptop;
  let ci: Laptop;

  const at = (index: number): string => bed.host(index).address;
  async function typed(laptop: Laptop, ...argv: string[]): Promise<Result> {
    const result = await run(['env', '-C', laptop.dir, ...argv], { timeoutMs: PACK_MS, env: laptop.env });
    console.info(`$ ${argv.join(' ')}\n${result.stderr}${result.stdout}`);
    return result;
  }
  const shoal = (laptop: Laptop, line: string) => typed(laptop, SHOAL, ...line.split(' '));
  const json = async (laptop: Laptop, line: string) =>
    JSON.parse((await shoal(laptop, `${line} --json`)).stdout);
  const inside = async (index: number, script: string) =>
    ok(await bed.exec(index, ['sh', '-c', script], { env: { ...PLAIN_ENV } }));

  /** Writes the laptop's compose file, with one service `web` that has these further keys. */
  function writeStack(laptop: Laptop, keys: object, top: object = {}): void {
    const services = { web: { image: WEB_IMAGE, ...keys } };
    writeFileSync(join(laptop.dir, 'compose.yml'), JSON.stringify({ services, ...top }));
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: `e2e-users-${process.pid}`, hosts: 3 });
    await prepareImages(bed);
    admin = await makeLaptop(join(bed.host(1).dir, '../laptop'));
    ci = await createLaptop(join(bed.host(1).dir, '../ci'));
    await must(['cp', join(admin.dir, 'known'), ci.dir]);
    await Promise.all(bed.hosts().map((host) => makeServer(bed, host, admin)));
    await inside(2, 'useradd shoal');
    for (const index of [1, 2]) ok(await shoal(admin, `host add ubuntu@${at(index)}`));
    writeStack(admin, {});
    ok(await shoal(admin, 'deploy shop'));
  });

  afterAll(() => bed?.down());

  it('confirm the name and the labels of a worker, which then gets secrets by them', async () => {
    const add = `host add ubuntu@${at(WORKER)} --role worker --label vault=yes`;
    expect((await json(admin, add)).data.changes).toContain('confirmed');
    expect((await json(admin, add)).data.changes).toEqual([]);
    const constraints = ['node.labels.vault==yes', `node.hostname==h${WORKER}`];
    const secrets = { key: { file: './user.pub' } };
    writeStack(admin, { secrets: ['key'], deploy: { placement: { constraints } } }, { secrets });
    ok(await shoal(admin, 'deploy vault'));
    expect(await running(bed, 'vault_web')).toMatchObject([{ host: WORKER }]);
  });

  it('leave a foreign account alone, and name its host', async () => {
    const added = await json(admin, `user add ci ${ci.dir}/user.pub --role deploy --stack shop`);
    expect(added.data).toMatchObject({ hosts: ['h1'], unconfirmed: [] });
    expect(added.data.notes).toContainEqual(expect.stringContaining('h2'));
    expect(await shoal(ci, `-H ssh://shoal@${at(2)} ps`)).toMatchObject({ code: 1 });
    await inside(2, 'userdel shoal && sh /opt/shoal/current/cli/install/install.sh --installed');
    const [, fingerprint] = (await must(['ssh-keygen', '-lf', `${ci.dir}/user.pub`])).split(' ');
    const users = async (): Promise<UserInfo[]> => (await json(admin, 'user ls')).data.users;
    await expect
      .poll(users, { interval: 1_000 })
      .toMatchObject([{ hosts: ['h1', 'h2'], fingerprints: [fingerprint] }]);
    ok(await shoal(ci, `-H ssh://shoal@${at(2)} ps`));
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
    expect(await typed(ci, 'docker', '-H', `ssh://shoal@${at(1)}`, 'ps')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Error response from daemon'),
    });
    expect(await inside(1, 'runuser -u ubuntu -- ls /var/lib/shoal-users/run 2>&1 || true')).toContain(
      'Permission denied',
    );
  });

  it('let CI release the shop, but not make it privileged', async () => {
    ok(await shoal(ci, `context add ssh://shoal@${at(1)} ssh://shoal@${at(2)}`));
    // The refusal comes first, so that h2 has its event long before h1 dies.
    writeStack(ci, { privileged: true });
    expect((await json(ci, 'deploy shop')).error.code).toBe('NOT_ALLOWED');
    writeStack(ci, { environment: { RELEASE: 'second' } });
    ok(await shoal(ci, 'deploy shop'));
    expect(ok(await shoal(ci, 'exec shop_web env'))).toContain('RELEASE=second');
    ok(await shoal(ci, 'scale shop_web=2'));
  });

  it('let CI drop a granted port and secret, and bring them back', async () => {
    ok(await shoal(admin, 'secret set mail_key user.pub'));
    const secrets = { mail_key: { external: true } };
    const writeFull = () => writeStack(ci, { ports: ['8086:80'], secrets: ['mail_key'] }, { secrets });
    writeFull();
    const advised = 'stack grant shop --port 8086 --secret mail_key';
    expect((await json(ci, 'deploy shop')).error.message).toContain(advised);
    ok(await shoal(admin, advised));
    ok(await shoal(ci, 'deploy shop'));
    ok(await shoal(ci, 'compose -p shop down'));
    ok(await shoal(ci, 'deploy shop'));
    expect(ok(await shoal(ci, 'exec shop_web cat /run/secrets/mail_key'))).toContain('ssh-');
    writeStack(ci, {});
    ok(await shoal(ci, 'deploy shop'));
    ok(await shoal(admin, 'stack revoke shop --secret mail_key'));
    writeFull();
    expect((await json(ci, 'deploy shop')).error.message).toContain('stack grant shop --secret mail_key');
  });

  it('take the next host when one dies, which keeps who did what', async () => {
    await bed.kill(1);
    await expect
      .poll(async () => (await json(ci, 'host inspect h1')).data.state, { interval: 1_000 })
      .toBe('failed');
    ok(await shoal(ci, 'scale shop_web=3 --timeout 5m'));
    const lines = ok(await shoal(admin, 'events --user ci --json')).split('\n');
    const events = lines.map((line): EventInfo => JSON.parse(line));
    for (const kind of ['request.refused', 'service.updated', 'task.exec'])
      expect(events).toContainEqual(expect.objectContaining({ kind, user: 'ci', by: 'h1' }));
  });

  it("end an open shell with the user, and give an admin's key Docker's API", async () => {
    const shell = spawn(SHOAL, ['exec', '-i', 'shop_web.3', 'sh'], { env: ci.env });
    const closed = once(shell, 'close');
    shell.stdin.write('echo open\n');
    await once(shell.stdout, 'data');
    const removed = await shoal(admin, 'user rm ci --json');
    expect([removed.code, JSON.parse(removed.stdout).data.unconfirmed]).toEqual([1, ['h1']]);
    expect((await closed)[0]).not.toBe(0);
    expect(await shoal(ci, `-H ssh://shoal@${at(2)} ps`)).toMatchObject({ code: 1 });
    await shoal(admin, `user add lead ${ci.dir}/user.pub --role admin`);
    expect(ok(await typed(ci, 'docker', '-H', `ssh://shoal@${at(2)}`, 'service', 'ls'))).toContain(
      'shop_web',
    );
  });

  it('lose the account with shoal', async () => {
    const traces = 'grep ^shoal: /etc/passwd /etc/group; ls -A /var/lib/shoal-users';
    expect(await inside(WORKER, traces)).toContain('/etc/passwd');
    await inside(WORKER, 'sh /opt/shoal/current/cli/install/install.sh --uninstall');
    expect(await inside(WORKER, traces)).toBe('');
  });
});
