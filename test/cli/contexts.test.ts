/** Contexts: commands without -H go to a remembered mesh, and to its next host when one is down. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { contextsFile, readContexts, rememberHost } from '../../cli/connection/contexts/store.ts';
import { freePorts } from '../../cli/demo/ports.ts';
import { createHost, endAll, type Host, LAUNCHER, on, startAgent } from './hosts.ts';
import { shoal } from './run.ts';
import { type Sshd, startSshd, withoutSshd } from './sshd.ts';

describe.skipIf(withoutSshd)('a remembered mesh', () => {
  const HOME = mkdtempSync(join(tmpdir(), 'shoal-contexts-'));
  let host: Host;
  let sshd: Sshd;
  let dead: string;
  const env = () => ({ ...sshd.env, HOME });
  const laptop = (...args: string[]) => shoal(args, { env: env() });

  beforeAll(async () => {
    host = await createHost('h1');
    await startAgent(host);
    const { mesh } = JSON.parse((await on(host, 'init', '--json')).out).data;
    sshd = await startSshd({ PATH: `${dirname(LAUNCHER)}:/usr/bin:/bin`, SHOAL_SOCKET: host.socket });
    dead = `ssh://root@127.0.0.1:${(await freePorts(1))[0]}`;
    for (const address of [dead, sshd.address]) rememberHost(env(), mesh, address, 'shop');
  });

  afterAll(async () => {
    await Promise.all([sshd?.close(), endAll()]);
    rmSync(HOME, { recursive: true });
  });

  it('takes the next host when one is down, and begins with it the next time', async () => {
    const first = await laptop('hosts');
    expect(first).toMatchObject({ code: 0, out: expect.stringContaining('h1') });
    expect(first.err).toMatch(/^note: using ssh:.*, since ssh cannot connect/);
    expect(await laptop('hosts')).toMatchObject({ code: 0, err: '' });
    expect((await laptop('context', 'ls')).out).toMatch(new RegExp(`shop \\* .*${sshd.address}, ${dead}`));
  });

  it('is added while one host is down, but not while all are', async () => {
    const fresh = { ...env(), HOME: join(HOME, 'fresh') };
    expect((await shoal(['context', 'add', dead], { env: fresh })).code).toBe(1);
    expect(readContexts(fresh).contexts).toEqual([]);
    const added = await shoal(['context', 'add', dead, sshd.address], { env: fresh });
    expect(added).toMatchObject({ code: 0, err: expect.stringMatching(/^warning: ssh cannot connect/) });
    expect(readContexts(fresh).contexts).toMatchObject([{ hosts: [sshd.address, dead] }]);
  });

  it('is not used beside a socket or SHOAL_HOST, nor by commands about one host', async () => {
    const before = sshd.connections();
    expect((await laptop('hosts', '--socket', join(HOME, 'none'))).err).toContain('no agent answers at');
    expect((await shoal(['hosts'], { env: env(), socket: join(HOME, 'none') })).code).toBe(1);
    for (const words of [['leave', '--force'], ['init']])
      expect(await laptop(...words)).toMatchObject({
        code: 2,
        err: expect.stringContaining('specify the host with -H'),
      });
    expect(sshd.connections()).toBe(before);
    expect((await shoal(['hosts'], { env: { ...env(), SHOAL_HOST: dead } })).code).toBe(1);
  });

  it('advises a command for leaving that reaches the host from here', async () => {
    const [, advised = ''] = /`shoal (.*)`/.exec((await laptop('host', 'rm', 'h1')).err) ?? [];
    expect(advised).toBe(`-H ${sshd.address} leave`);
    expect((await laptop(...advised.split(' '))).err).toContain('h1 is the last host');
  });

  it('sends nothing to a host that belongs to another mesh now', async () => {
    expect(rememberHost(env(), 'another', sshd.address, 'shop')).toBe('shop-2');
    expect(await laptop('hosts')).toMatchObject({
      code: 1,
      err: expect.stringMatching(
        /context shop-2 answers: .* is no longer a member of this mesh; to use another .*\n$/,
      ),
    });
  });

  it('is chosen and forgotten by name, and a damaged file is named', async () => {
    expect((await laptop('context', 'use', 'none')).err).toContain('there are shop, shop-2');
    expect((await laptop('context', 'use', 'shop')).code).toBe(0);
    expect((await laptop('context', 'rm', 'shop')).code).toBe(0);
    expect(readContexts(env())).toMatchObject({ current: null, contexts: [{ name: 'shop-2' }] });
    writeFileSync(contextsFile(env()) ?? '', '{"contexts": [{}]}');
    expect(await laptop('hosts')).toMatchObject({
      code: 1,
      err: expect.stringContaining('contexts.json is damaged'),
    });
  });
});
