/** Volumes of two real agents: their data is found, kept when services go, and deleted only on request. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { endAll, type Host, inviteOf, on, twoHosts, until, volumeFolder } from './hosts.ts';
import type { Ran } from './run.ts';

let first: Host;
let second: Host;

const deployWith = (name: string, volume: string): Promise<Ran> => {
  const file = join(first.dir, `${name}.yml`);
  const service = { image: 'x', command: ['sleep', '1000'], volumes: [`${volume}:/data`] };
  writeFileSync(file, JSON.stringify({ services: { [name]: service }, volumes: { [volume]: {} } }));
  return on(first, 'deploy', '-f', file, 'shop');
};

beforeAll(async () => {
  [first, second] = await twoHosts();
});

afterAll(endAll);

it('a service runs where its volume exists already', async () => {
  mkdirSync(volumeFolder(second, 'shop_db'), { recursive: true });
  writeFileSync(join(volumeFolder(second, 'shop_db'), 'rows'), 'full');
  expect(await deployWith('db', 'db')).toMatchObject({ code: 0 });
  expect((await on(first, 'ps', 'shop_db')).out).toMatch(/shop_db\.1 +second +running/);
  expect((await on(first, 'volume', 'ls')).out).toMatch(/shop_db +second +shop_db/);
  expect(existsSync(volumeFolder(first, 'shop_db'))).toBe(false);
});

it('an operator chooses if several hosts have a volume of that name', async () => {
  for (const host of [first, second]) mkdirSync(volumeFolder(host, 'shop_two'), { recursive: true });
  const refused = await deployWith('two', 'two');
  expect(refused.code).toBe(1);
  expect(refused.err).toContain('volume shop_two exists on first and second: choose one with');
  expect(await on(first, 'volume', 'use', 'shop_two', 'second')).toMatchObject({ code: 0 });
  expect(await deployWith('two', 'two')).toMatchObject({ code: 0 });
  expect((await on(first, 'ps', 'shop_two')).out).toMatch(/shop_two\.1 +second +running/);
});

it('the data outlives its service, and is deleted only on request', async () => {
  const inUse = await on(first, 'volume', 'rm', 'shop_db');
  expect(inUse).toMatchObject({ code: 1, err: expect.stringContaining('shop_db uses shop_db') });
  const lost = await on(first, 'volume', 'forget', 'shop_db', '--host', 'second');
  expect(lost).toMatchObject({ code: 1, err: expect.stringContaining('second is alive') });
  expect((await on(first, 'rm', 'shop_db')).out).toContain('kept the data in shop_db: ');
  expect(existsSync(join(volumeFolder(second, 'shop_db'), 'rows'))).toBe(true);
  expect(await on(first, 'volume', 'prune')).toMatchObject({
    code: 1,
    err: expect.stringContaining('--yes'),
  });
  const pruned = await on(first, 'volume', 'prune', '--yes');
  expect(pruned).toMatchObject({ code: 0, out: expect.stringContaining('deleted shop_db on second') });
  expect(existsSync(volumeFolder(second, 'shop_db'))).toBe(false);
  expect(existsSync(volumeFolder(second, 'shop_two'))).toBe(true);
  const unknown = await on(first, 'volume', 'inspect', 'shop_db');
  expect(unknown).toMatchObject({ code: 1, err: expect.stringContaining('no such volume: shop_db') });
});

it('a task whose volume is gone names the command that lets it begin anew', async () => {
  rmSync(volumeFolder(second, 'shop_two'), { recursive: true });
  await on(first, 'restart', '-d', 'shop_two.1');
  await until('the missing volume is told', async () => {
    return (await on(first, 'ps', 'shop_two')).out.includes('volume shop_two is missing');
  });
  expect((await on(first, 'why', 'shop_two')).out).toContain('`shoal volume rm shop_two --host second`');
  expect(await on(first, 'volume', 'rm', 'shop_two', '--host', 'second')).toMatchObject({ code: 0 });
  await until('it begins anew', async () => (await on(first, 'ps', 'shop_two')).out.includes('running'));
});

it('a restore into a new mesh finds the data, and waits for its host', async () => {
  mkdirSync(volumeFolder(second, 'shop_old'), { recursive: true });
  writeFileSync(join(volumeFolder(second, 'shop_old'), 'rows'), 'full');
  expect(await deployWith('old', 'old')).toMatchObject({ code: 0 });
  const file = join(first.dir, 'mesh.json');
  expect(await on(first, 'backup', file)).toMatchObject({ code: 0 });
  for (const host of [second, first]) expect(await on(host, 'leave', '--force')).toMatchObject({ code: 0 });
  expect(await on(first, 'init')).toMatchObject({ code: 0 });
  const early = await on(first, 'restore', file);
  expect(early.out).toMatch(/service +shop_old +created, cannot start +waiting for its data/);
  expect(await on(second, 'join', await inviteOf(first))).toMatchObject({ code: 0 });
  const restored = await on(first, 'restore', file);
  expect(restored.out).toMatch(/volume +shop_old +located/);
  await until('it runs on its data', async () => {
    return /shop_old\.1 +second +running/.test((await on(first, 'ps', 'shop_old')).out);
  });
  expect(existsSync(join(volumeFolder(second, 'shop_old'), 'rows'))).toBe(true);
});
