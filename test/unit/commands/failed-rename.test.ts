/** A service that must not run twice comes back if the deploy that renames it fails (rule C91). */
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

const run = (line: string) => shoal(line.split(' '), { socket: host.socket });

function deploy(stack: string, services: object, ...flags: string[]) {
  const cwd = join(host.dir, stack);
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services, volumes: { a: {}, b: {} } }));
  return shoal(['deploy', '--prune', ...flags], { socket: host.socket, cwd });
}

const GOOD = { image: 'db:1', volumes: ['a:/data'] };
const BAD = { ...GOOD, image: 'db:2', labels: { exit: '1' } };

async function runningIn(stack: string): Promise<string[]> {
  const { data } = JSON.parse((await run(`ps ${stack} --json`)).out) as { data: Record<string, string>[] };
  return data.flatMap(({ state, service, image }) => (state === 'running' ? `${service} ${image}` : []));
}

async function followFix(err: string): Promise<void> {
  const back = await run(/^fix: +shoal (.*)/m.exec(err)![1]!);
  expect(back.code, back.err).toBe(0);
}

it('the deploy brings the old service back if the new one crashes, and the fix renames it', async () => {
  await deploy('shop', { db: GOOD });
  const failed = await deploy('shop', { store: BAD });
  expect(failed.code).toBe(1);
  expect(await runningIn('shop')).toEqual(['shop_db db:1']);
  expect(failed.err).toContain('shop_db was not removed, and runs again');
  expect(failed.err).toMatch(/shop_store has failed: .*exited with code 1/);
  expect(failed.err).not.toContain('fix: ');
  expect((await run('stack config shop')).out).not.toContain('store');

  const fixed = await deploy('shop', { store: { ...GOOD, image: 'db:3' } });
  expect(fixed.code, fixed.err).toBe(0);
  expect((await run('rollback shop')).err).toContain('nothing left to roll back');
  expect(await runningIn('shop')).toEqual(['shop_store db:3']);
});

it('it does so too if the new one has crashed on a volume of its own', async () => {
  await deploy('mail', { db: GOOD });
  const failed = await deploy('mail', { store: { ...BAD, volumes: ['a:/data', 'b:/index'] } });
  expect(failed.err).toContain('mail_db was not removed, and runs again');
  expect(await runningIn('mail')).toEqual(['mail_db db:1']);
});

it('it leaves that to the user if the new one has served from a volume of its own', async () => {
  await deploy('chat', { db: GOOD });
  const labels = { exit: '1', 'exit-after': '3000' };
  const store = { ...BAD, labels, volumes: ['a:/data', 'b:/index'] };
  const failed = await deploy('chat', { store }, '--monitor', '10s');
  expect(failed.err).toContain('chat_db is down until `shoal rollback chat`');
  const refused = await run('rollback chat');
  expect(refused.code).not.toBe(0);
  expect(refused.err).toContain('the writes to chat_b');
});

it('the clients of the old service go back with it, and --json prints one answer', async () => {
  const web = (name: string) => ({ image: `web:${name}`, depends_on: [name], expose: [80] });
  await deploy('blog', { db: GOOD, web: web('db') });
  const failed = await deploy('blog', { store: BAD, web: web('store') }, '--json');
  expect(JSON.parse(failed.out).converged).toBe(false);
  expect(await runningIn('blog')).toEqual(['blog_db db:1', 'blog_web web:db']);
});

it('if only a client fails, the name that its old version uses returns with it', async () => {
  await deploy('wiki', { db: GOOD, web: { image: 'web:1' } });
  const failed = await deploy('wiki', { store: GOOD, web: { image: 'web:2', labels: { exit: '1' } } });
  expect(failed.code).toBe(1);
  await expect.poll(() => runningIn('wiki'), { timeout: 20_000 }).toEqual(['wiki_db db:1', 'wiki_web web:1']);
});

it.each([
  ['cal', 'db'],
  ['desk', 'store'],
])('a failed release of the stopped %s as %s prints the rollback that starts it', async (stack, name) => {
  await deploy(stack, { db: GOOD });
  await run(`stop ${stack}_db`);
  const failed = await deploy(stack, { [name]: BAD });
  expect(await runningIn(stack)).toEqual([]);
  expect(failed.err).toContain(`${stack}_db is down`);
  await followFix(failed.err);
  expect(await runningIn(stack)).toEqual([`${stack}_db db:1`]);
});
