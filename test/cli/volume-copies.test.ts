/**
 * What two real agents say and refuse when a volume has an older copy or a standby (rule D20). Each test goes
 * on where the last has ended.
 */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { VolumeInfo } from '../../protocol/base/contract/api.ts';
import { endAll, type Host, on, twoHosts, volumeFolder } from './hosts.ts';
import { shoal as run } from './run.ts';

let first: Host;
let second: Host;

const POLL = { interval: 200 };

/** Returns the exit code of a command, and all of its output. */
async function shoal(...words: string[]): Promise<string> {
  const { code, out, err } = await on(first, ...words);
  return `exit ${code}: ${out}${err}`;
}

function deploy(stack: string, source: string, volume: object = {}): Promise<string> {
  const file = join(first.dir, `${stack}.yml`);
  const db = { image: 'x', command: ['sleep', '1000'], volumes: [`${source}:/data`] };
  const volumes = source.startsWith('/') ? {} : { [source]: volume };
  writeFileSync(file, JSON.stringify({ services: { db }, volumes }));
  return shoal('deploy', '-f', file, stack);
}

function fill(host: Host, volume: string, rows: string): void {
  mkdirSync(volumeFolder(host, volume), { recursive: true });
  writeFileSync(join(volumeFolder(host, volume), 'rows'), rows);
}

/**
 * Deletes a volume from the disk of a host, and waits until its task misses it. Returns what `ps` says then.
 */
async function lose(host: Host, stack: string): Promise<string> {
  await shoal('scale', `${stack}_db=0`);
  rmSync(volumeFolder(host, `${stack}_data`), { recursive: true });
  await shoal('scale', '-d', `${stack}_db=1`);
  await expect.poll(() => shoal('ps', `${stack}_db`), POLL).toMatch(/shoal (volume use|failover)/);
  return shoal('ps', `${stack}_db`);
}

beforeAll(async () => {
  [first, second] = await twoHosts();
});

afterAll(endAll);

it('the copy in use is not deleted beside an older one', async () => {
  fill(first, 'shop_data', 'older');
  expect(await deploy('shop', 'data')).toMatch(/^exit 0/);
  expect(await shoal('volume', 'move', 'shop_data', '--to', 'second')).toMatch(
    /^exit 0.*1 task is running.*copying .* to second without stopping shop_db/s,
  );
  await shoal('scale', 'shop_db=0');
  expect(await shoal('volume', 'rm', 'shop_data', '--host', 'second')).toMatch(
    /^exit 1.*second has the copy of shop_data that is in use/,
  );
  await shoal('scale', 'shop_db=1');
});

it('the last copy of a lost volume is kept, and the advice says how old it is', async () => {
  const advice = await lose(second, 'shop');
  expect(advice).toMatch(/`shoal volume use shop_data first` goes back to the copy on first, .* UTC/);
  expect(advice).not.toContain('volume rm');
  expect(await shoal('volume', 'ls')).toMatch(/shop_data +second .*missing on its host/);
  for (const flags of [[], ['--host', 'first']])
    expect(await shoal('volume', 'rm', 'shop_data', ...flags)).toMatch(
      /^exit 1.*would delete the only remaining data, on first/,
    );
  expect(await shoal('volume', 'use', 'shop_data', 'first', '--yes')).toMatch(
    /^exit 0.*older copy of shop_data on first/s,
  );
  await expect.poll(() => shoal('ps', 'shop_db'), POLL).toMatch(/first +running/);
});

it('a copy on a host that the constraints rule out is only used with --force', async () => {
  const file = join(first.dir, 'pinned.yml');
  const placement = { constraints: ['node.hostname==first'] };
  const db = { image: 'x', command: ['sleep', '1000'], volumes: ['data:/data'], deploy: { placement } };
  writeFileSync(file, JSON.stringify({ services: { db }, volumes: { data: {} } }));
  await shoal('deploy', '-f', file, 'pinned');
  fill(second, 'pinned_data', 'other');
  expect(await shoal('volume', 'use', 'pinned_data', 'second')).toMatch(/^exit 1.*cannot start on second/);
  expect(await shoal('ps', 'pinned_db')).toMatch(/first +running/);
  expect(await shoal('volume', 'use', 'pinned_data', 'second', '--force', '--yes')).toMatch(/^exit 0/);
  await shoal('stack', 'rm', 'pinned');
});

it('a deploy is refused for an external volume that no host has', async () => {
  expect(await deploy('blog', 'nowhere', { external: true })).toMatch(
    /^exit 1.*external volume nowhere does not exist on any host/s,
  );
});

it('the removal of a stack claims to delete no folder', async () => {
  const folder = join(first.dir, 'uploads');
  mkdirSync(folder);
  await shoal('volume', 'use', folder, 'first', '--yes');
  expect(await deploy('site', folder)).toMatch(/^exit 0/);
  const removed = await shoal('rm', '--stack', 'site');
  expect(removed).toContain('shoal never deletes a folder');
  expect(removed).not.toContain('volume rm');
});

it('a standby that is asked for is listed with its age, is not deleted, and takes over from no healthy primary', async () => {
  fill(first, 'pg_data', 'copied');
  expect(await deploy('pg', 'data', { 'x-shoal': { copies: 1, every: '1h' } })).toMatch(/^exit 0/);
  const takenAt = async () => {
    const volume: VolumeInfo = JSON.parse(
      (await on(first, 'volume', 'inspect', 'pg_data', '--json')).out,
    ).data;
    return volume.standby?.copies[0]?.takenAt;
  };
  await expect.poll(takenAt, POLL).toBeTruthy();
  await expect.poll(() => shoal('volume', 'ls'), POLL).toMatch(/pg_data +first +pg_db +second, [\d.]+ s old/);
  expect(await shoal('whatif')).toMatch(/standby on second is \d+ s old/);
  expect(await shoal('volume', 'rm', 'pg_data', '--host', 'second')).toContain(
    'deploy the service without `copies`',
  );
  expect(await shoal('volume', 'use', 'pg_data', 'second')).toMatch(/^exit 1.*shoal volume move/);
});

it.each([
  ['pg --yes --force', /^exit 1.*first is alive.*shoal volume move/],
  ['pg --to first', /^exit 1.*first has no standby copy/],
  ['pg --to third', /^exit 1.*third/],
  ['pg --keep', /^exit 1.*nothing to keep/],
  ['pg --undo', /^exit 1.*nothing to undo/],
  ['pg --delete', /^exit 2.*add --keep/],
  ['pg --keep --undo', /^exit 2/],
  ['pq', /^exit 1.*stack.*pq/],
])('`failover %s` is refused while all is well', async (words, answer) => {
  expect(await shoal('failover', ...words.split(' '))).toMatch(answer);
});

it('the standby of a volume that its primary has lost is kept, and takes over', async () => {
  expect(await lose(first, 'pg')).toContain('`shoal failover pg`');
  expect(await shoal('volume', 'rm', 'pg_data')).toMatch(/^exit 1.*last copy/);
  expect(await shoal('failover', 'pg')).toMatch(/^exit 1.*pg fails over to second, and loses .*add --yes/);
  expect(await shoal('failover', 'pg', '--yes')).toMatch(/^exit 0.*pg runs with its data on second/s);
  expect(await shoal('ps', 'pg_db')).toMatch(/second +running/);
  expect(await shoal('failover', 'pg', '--keep')).toMatch(/^exit 0: pg keeps its present data/);
  expect(readFileSync(join(volumeFolder(second, 'pg_data'), 'rows'), 'utf8')).toBe('copied');
});

it('a revert ends once the task runs on the data that a restore has set aside', async () => {
  fill(first, 'wiki_data', 'saved');
  await deploy('wiki', 'data');
  const stdin = Readable.from([Buffer.from((await on(first, 'volume', 'backup', 'wiki_data')).out)]);
  await run(['volume', 'restore', 'wiki_data'], { socket: first.socket, stdin });
  const [aside = ''] = /wiki_data-aside\S+/.exec(await shoal('volume', 'ls', '--all')) ?? [];
  expect(await shoal('volume', 'revert', aside, '--yes')).toMatch(/^exit 0.*1 task is running/s);
});
