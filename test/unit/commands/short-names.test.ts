/** `secret set` and `config set` with the name of a compose file, on a virtual mesh. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { on, shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;

beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

/** Writes a stack without tasks, and returns its folder. */
function project(stack: string, kind: string, name: string, source: object = { file: 'old.txt' }): string {
  const cwd = join(host.dir, stack);
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'old.txt'), 'old');
  const app = { image: 'x', scale: 0, [`${kind}s`]: [name] };
  writeFileSync(
    join(cwd, 'compose.yaml'),
    JSON.stringify({ services: { app }, [`${kind}s`]: { [name]: source } }),
  );
  return cwd;
}
const deploy = (cwd: string, ...flags: string[]) =>
  shoal(['deploy', '-d', ...flags], { socket: host.socket, cwd });
const set = (kind: string, words: string[], text: string, cwd = '/') =>
  shoal([kind, 'set', '-d', ...words], {
    socket: host.socket,
    cwd,
    stdin: Readable.from([Buffer.from(text)]),
  });
const sizes = async (kind: string): Promise<Record<string, number>> => {
  const files: { name: string; bytes: number }[] = JSON.parse(
    (await on(host, kind, 'ls', '--json')).out,
  ).data;
  return Object.fromEntries(files.map(({ name, bytes }) => [name, bytes]));
};

it.each(['secret', 'config'])(
  "a short name sets the stack's %s, until a deploy that is confirmed",
  async (kind) => {
    const cwd = project(kind, kind, 'pw');
    expect((await deploy(cwd)).err).not.toContain('by hand');
    for (const text of ['newer', 'newest']) {
      const { code, out, err } = await set(kind, ['pw'], text);
      expect([code, out]).toEqual([0, expect.stringContaining(`${kind} ${kind}_pw is stored`)]);
      expect(err).toContain(`${kind}_pw comes from the compose file of ${kind}, so the next deploy asks`);
      expect(await sizes(kind)).toEqual({ [`${kind}_pw`]: text.length });
    }
    expect(await deploy(cwd)).toMatchObject({
      code: 1,
      err: expect.stringContaining(`${kind} ${kind}_pw was set manually`),
    });
    expect(await sizes(kind)).toEqual({ [`${kind}_pw`]: 'newest'.length });
    expect((await deploy(cwd, '--yes')).code).toBe(0);
    expect(await sizes(kind)).toEqual({ [`${kind}_pw`]: 3 });
    expect((await deploy(cwd)).code).toBe(0);
  },
);

it('asks which of several stacks is meant, unless the folder or a secret of that very name tells', async () => {
  const [shop, blog] = [project('shop', 'secret', 'key'), project('blog', 'secret', 'key')];
  for (const cwd of [shop, blog]) await deploy(cwd);
  expect(await set('secret', ['key'], 'four')).toMatchObject({
    code: 1,
    err: expect.stringContaining('use blog_key or shop_key, or add --standalone'),
  });
  await set('secret', ['key'], 'four', shop);
  await set('secret', ['key'], 'seven..', project('wiki', 'secret', 'key', { external: true }));
  expect(await sizes('secret')).toMatchObject({ shop_key: 4, blog_key: 3, key: 7 });
  expect((await set('secret', ['key'], 'five.')).err).toContain('leaves blog_key, shop_key unchanged');
  await set('secret', ['--standalone', 'pw'], 'six...');
  expect(await sizes('secret')).toEqual({ shop_key: 4, blog_key: 3, key: 5, pw: 6, secret_pw: 3 });
});

it.each(['secret', 'config'])('a misspelt name says that no service uses the new %s', async (kind) => {
  const cwd = project(`typo-${kind}`, kind, 'token', { external: true });
  await set(kind, ['token'], 'old');
  expect((await deploy(cwd)).code).toBe(0);
  expect((await set(kind, ['tokne'], 'new')).out).toContain(
    `${kind} tokne is created, and no service uses it`,
  );
  expect((await set(kind, ['token'], 'new')).out).toContain(`${kind} token is stored`);
});
