/** What `shoal deploy` says and does about the things that it takes away last. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

const run = (...words: string[]) => shoal(words, { socket: host.socket, cwd: host.dir });

function deploy(stack: string, services: object, ...flags: string[]) {
  const cwd = join(host.dir, stack);
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services, networks: { back: {}, front: {} } }));
  return shoal(['deploy', '--prune', ...flags], { socket: host.socket, cwd });
}

const FIRST = {
  cache: { image: 'cache:1', networks: ['back'] },
  web: { image: 'web:1', networks: ['back'], depends_on: ['cache'], expose: [80] },
};
const PAUSE = { update_config: { failure_action: 'pause' } };
const FIXED = { web: { image: 'web:3', networks: ['front'], expose: [80] } };
const FAILING = { web: { ...FIXED.web, image: 'web:2', labels: { exit: '1' }, deploy: PAUSE } };

async function servicesOf(stack: string): Promise<string[]> {
  const { data } = JSON.parse((await run('service', 'ls', '--json')).out) as { data: { name: string }[] };
  return data.map(({ name }) => name).filter((name) => name.startsWith(`${stack}_`));
}

it('announces what goes last, keeps it after a failure, and removes it with the fix', async () => {
  expect((await deploy('shop', FIRST)).code).toBe(0);
  const planned = await deploy('shop', FAILING, '--dry-run');
  expect(planned.out).toContain('removed only once the deploy has worked: network shop_back');
  expect(planned.out).toContain('removed only once the deploy has worked: the service itself');

  const failed = await deploy('shop', FAILING, '--json');
  expect(failed.code).toBe(1);
  expect(failed.err).toContain('note: shop_web is serving version 1 (web:1)');
  expect(failed.err).toContain('fix:   shoal rollback shop\n');
  expect(JSON.parse(failed.out).notRemoved).toEqual([
    { service: 'shop_cache', parts: [{ kind: 'service', name: 'shop_cache' }] },
    { service: 'shop_web', parts: [{ kind: 'network', name: 'shop_back' }] },
  ]);
  for (const text of [failed.err, (await run('status', 'shop')).out]) {
    expect(text).toContain('note: shop_cache is not removed until a deploy has worked');
    expect(text).toContain('note: shop_web keeps network shop_back until a deploy has worked');
  }

  const fixed = await deploy('shop', FIXED, '--json');
  expect(fixed.code, fixed.err).toBe(0);
  expect(fixed.out).not.toMatch(/unfinished|notRemoved/);
  expect(await servicesOf('shop')).toEqual(['shop_web']);
  expect((await run('status', 'shop')).out).not.toContain('until a deploy has worked');
});

it('keeps a pruned service with --detach too', async () => {
  expect((await deploy('blog', FIRST)).code).toBe(0);
  expect((await deploy('blog', FAILING, '--detach')).code).toBe(0);
  expect(await servicesOf('blog')).toEqual(['blog_cache', 'blog_web']);
});

it.each([
  ['wiki', 'wiki'],
  ['news', 'news_web'],
])('the rollback in %s of %s removes the newer network before it ends', async (stack, name) => {
  expect((await deploy(stack, { web: { ...FIXED.web, image: 'web:1', networks: ['back'] } })).code).toBe(0);
  expect((await deploy(stack, FIXED)).code).toBe(0);
  const back = await run('rollback', name, '--json');
  expect(back.code, back.err).toBe(0);
  expect(back.out).not.toContain('unfinished');
  expect((await run('status', stack)).out).not.toContain('until a deploy has worked');
});

it('a failed deploy names the working neighbour that stays, and the fix reopens its old port', async () => {
  const file = (version: number, port: number, labels = {}) => ({
    api: { image: `api:${version}`, ports: [`${9000 + port}:${port}`] },
    web: { image: `web:${version}`, expose: [80], labels, deploy: PAUSE },
  });
  expect((await deploy('desk', file(1, 80))).code).toBe(0);
  const { err } = await deploy('desk', file(2, 81, { exit: '1' }));
  expect(err).toContain('the new release of desk_api stays');
  expect(err).toContain('fix:   shoal rollback desk\n');
  expect((await run('rollback', 'desk')).code).toBe(0);
  expect((await run('service', 'ls')).out).toContain('9080');
});
