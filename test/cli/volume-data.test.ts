/** Saved volumes of two real agents: written back whole, on either host, or not at all. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import { endAll, type Host, on, twoHosts, until, volumeFolder } from './hosts.ts';
import { type Ran, shoal } from './run.ts';

const MIB = 1024 ** 2;

let first: Host;
let second: Host;

const rowsOn = (host: Host): string => readFileSync(join(volumeFolder(host, 'shop_db'), 'rows'), 'utf8');

const restore = (saved: string, ...options: string[]): Promise<Ran> =>
  shoal(['volume', 'restore', 'shop_db', ...options], {
    socket: first.socket,
    stdin: Readable.from([Buffer.from(saved)]),
  });

beforeAll(async () => {
  [first, second] = await twoHosts();
  mkdirSync(volumeFolder(second, 'shop_db'), { recursive: true });
  writeFileSync(join(volumeFolder(second, 'shop_db'), 'rows'), 'saved');
  const file = join(first.dir, 'shop.yml');
  // Without a pause, a copy would fail because the log changes. The writer stands still while a file asks for
  // that. At its stop signal it saves and ends with 0, which must not finish its task. The loop also ends
  // with this process, so that a killed test leaves none behind.
  const writer = `cd $$MOUNT_DATA; trap 'echo stop >> stops; exit 0' TERM; while kill -0 ${process.pid}; do
    if [ -e quiet ]; then [ -e still ] || : > still; else echo row >> log; fi; done`;
  const db = { image: 'x', command: ['sh', '-c', writer], volumes: ['db:/data'], restart: 'no' };
  writeFileSync(file, JSON.stringify({ services: { db }, volumes: { db: {} } }));
  expect(await on(first, 'deploy', '-f', file, 'shop')).toMatchObject({ code: 0 });
});

afterAll(endAll);

it('a saved volume is written back whole, and damaged or cut files change nothing', async () => {
  const saved = await on(first, 'volume', 'backup', 'shop_db');
  expect(saved).toMatchObject({ code: 0, err: '' });
  writeFileSync(join(volumeFolder(second, 'shop_db'), 'rows'), 'newer');
  writeFileSync(join(volumeFolder(second, 'shop_db'), 'more'), 'newer');
  for (const broken of [
    saved.out.slice(0, -1),
    saved.out.slice(0, 4_096),
    saved.out.replace('saved', 'sated'),
    '',
  ]) {
    const refused = await restore(broken);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('nothing was replaced') });
    expect(rowsOn(second)).toBe('newer');
  }
  expect(await restore(saved.out)).toMatchObject({ code: 0, out: expect.stringContaining('on second') });
  expect(rowsOn(second)).toBe('saved');
  expect(existsSync(join(volumeFolder(second, 'shop_db'), 'more'))).toBe(false);
});

it('commands in the task take the place of the pause, and the second one always runs', async () => {
  const backup = (before: string) =>
    on(
      first,
      'volume',
      'backup',
      'shop_db',
      '--before',
      before,
      '--after',
      'cd $MOUNT_DATA; rm -f quiet still',
    );
  const freeze = 'cd $MOUNT_DATA; : > quiet; until [ -e still ]; do :; done';
  const saved = await backup(freeze);
  expect(saved).toMatchObject({ code: 0, err: '', out: expect.stringContaining('./still') });
  expect(existsSync(join(volumeFolder(second, 'shop_db'), 'quiet'))).toBe(false);
  const failed = await backup(`${freeze}; echo no disk >&2; exit 3`);
  expect(failed).toMatchObject({
    code: 1,
    out: '',
    err: expect.stringContaining('exited with code 3: no disk'),
  });
  expect(existsSync(join(volumeFolder(second, 'shop_db'), 'quiet'))).toBe(false);
});

it('a volume can be written on another host, where its task then runs', async () => {
  const saved = await on(first, 'volume', 'backup', 'shop_db');
  const refused = await restore(saved.out.slice(0, -1), '--host', 'first');
  expect(refused).toMatchObject({ code: 1 });
  expect(existsSync(volumeFolder(first, 'shop_db'))).toBe(false);
  expect(await restore(saved.out, '--host', 'first')).toMatchObject({ code: 0 });
  expect(rowsOn(first)).toBe('saved');
  await until('the task runs there', async () =>
    /shop_db\.1 +first +running/.test((await on(first, 'ps', 'shop_db')).out),
  );
});

it('a volume moves with its task, and back again, but never over other data', async () => {
  const occupied = await on(first, 'volume', 'move', 'shop_db', '--to', 'second');
  expect(occupied).toMatchObject({
    code: 1,
    err: expect.stringContaining('shoal volume rm shop_db --host second'),
  });
  expect(await on(first, 'volume', 'rm', 'shop_db', '--host', 'second')).toMatchObject({ code: 0 });
  for (const [host, other] of [
    [second, 'second'],
    [first, 'first'],
  ] as const) {
    const source = host === first ? second : first;
    const log = join(volumeFolder(source, 'shop_db'), 'log');
    writeFileSync(log, '');
    await until('the writer has set its trap', async () => readFileSync(log).length > 0);
    writeFileSync(join(volumeFolder(source, 'shop_db'), 'stops'), '');
    const moved = await on(first, 'volume', 'move', 'shop_db', '--to', other, '-d');
    expect(moved).toMatchObject({ code: 0, out: expect.stringContaining(`moved shop_db to ${other}`) });
    expect(rowsOn(host)).toBe('saved');
    expect(readFileSync(join(volumeFolder(host, 'shop_db'), 'stops'), 'utf8')).toBe('stop\n');
    await until('the task runs there', async () =>
      (await on(first, 'ps', 'shop_db')).out.includes(`${other}  running`),
    );
  }
  const refused = await on(first, 'volume', 'move', 'shop_db', '--to', 'first');
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('shop_db is already on first') });
});

it('a drained host names the tasks that stay for their data, or gives it away', async () => {
  const refused = await on(first, 'host', 'drain', 'first', '-d');
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('shop_db would be down') });
  const drained = await on(first, 'host', 'drain', 'first', '-d', '--yes');
  expect(drained.err).toContain('shop_db stops, since its data is in shop_db on first: ');
  expect(await on(first, 'host', 'drain', 'first', '--with-data')).toMatchObject({
    code: 0,
    err: expect.stringContaining('moved shop_db to second, with shop_db'),
  });
  expect(rowsOn(second)).toBe('saved');
  await until('the task runs there', async () =>
    (await on(first, 'ps', 'shop_db')).out.includes('second  running'),
  );
  const stuck = await on(first, 'host', 'drain', 'second', '--with-data');
  expect(stuck).toMatchObject({ code: 1, err: expect.stringContaining('second was not drained: ') });
  expect(stuck.err).toContain('first is drained');
});

it('any client can find a move, follow it and cancel it, on the host with the data and on another one', async () => {
  expect(await on(first, 'host', 'activate', 'first')).toMatchObject({ code: 0 });
  await until('both hosts know that', async () =>
    (await on(second, 'host', 'inspect', 'first')).out.includes('availability: active'),
  );
  // The copy must last until the cancel comes.
  writeFileSync(join(volumeFolder(second, 'shop_db'), 'big'), randomBytes(8 * MIB));
  for (const { socket } of [second, first]) {
    const client = createClient(socket);
    const moving = shoal(['volume', 'move', 'shop_db', '--to', 'first', '--bwlimit', '64k'], { socket });
    const running = async () =>
      (await client.call('GET /operations', {})).data.find(({ state }) => state === 'running');
    await until('the move is listed', async () => !!(await running()));
    const params = { operation: (await running())!.id };
    const lines = client.operation('GET /operations/:operation', { params });
    await client.call('POST /operations/:operation/cancel', { params });
    await expect(Readable.from(lines).toArray()).rejects.toMatchObject({ code: 'CANCELLED' });
    expect(await moving).toMatchObject({
      code: 1,
      err: expect.stringContaining('shop_db stays on its current host'),
    });
    await until(
      'the target has given the volume up',
      async () => readFileSync(join(first.dir, 'data', 'arrivals.json'), 'utf8') === '[]',
    );
    await until('the task runs where it was', async () =>
      (await on(second, 'ps', 'shop_db')).out.includes('second  running'),
    );
  }
  expect(rowsOn(second)).toBe('saved');
});

/** Cancels a move to the first host once so many bytes are sent, and returns its error. */
async function cancelledAt(bytes: number, bytesPerSecond = 2 * MIB): Promise<unknown> {
  const client = createClient(first.socket);
  const move = { params: { volume: 'shop_db' }, body: { to: 'first', bytesPerSecond } };
  let operation = '';
  try {
    for await (const line of client.operation('POST /volumes/:volume/move', move)) {
      if ('operation' in line) operation = line.operation.id;
      if ('copied' in line && line.copied.bytes >= bytes)
        await client.call('POST /operations/:operation/cancel', { params: { operation } });
    }
  } catch (error) {
    return error;
  }
  return null;
}

it('a cancelled move has stopped nothing, is listed, and `volume rm` deletes only what it has sent', async () => {
  const stops = join(volumeFolder(second, 'shop_db'), 'stops');
  // The log grows faster than the limit allows.
  writeFileSync(join(volumeFolder(second, 'shop_db'), 'quiet'), '');
  writeFileSync(join(volumeFolder(second, 'shop_db'), 'log'), '');
  writeFileSync(stops, '');
  expect(await cancelledAt(1)).toMatchObject({
    code: 'CANCELLED',
    message: expect.stringContaining('`shoal volume rm shop_db --host first` deletes it'),
  });
  expect(readFileSync(stops, 'utf8')).toBe('');
  const listed = async (): Promise<string> => (await on(first, 'volume', 'ls', '--all')).out;
  await until('the move is listed', async () =>
    /first .*partial copy from an unfinished move, kept for 24 h/.test(await listed()),
  );
  await until(
    'the move is deleted',
    async () => (await on(second, 'volume', 'rm', 'shop_db', '--host', 'first')).code === 0,
  );
  expect(await listed()).not.toContain('unfinished');
  expect(readdirSync(volumeFolder(first, 'shoal-mirrors'), { recursive: true }).join()).not.toContain('big');
  expect(rowsOn(first)).toBe('saved');
});

it('refuses a bandwidth limit without a unit, or without data to move', async () => {
  expect(await on(first, 'volume', 'move', 'shop_db', '--to', 'first', '--bwlimit', '500000')).toMatchObject({
    code: 2,
    err: expect.stringContaining('such as 500k or 20M'),
  });
  expect((await on(first, 'host', 'drain', 'second', '--bwlimit', '1M')).err).toContain('add `--with-data`');
});

it('a move goes on at once where a cancelled one was, and its event says who asked', async () => {
  // The rest of the copy must last until the cancel comes.
  expect(await cancelledAt(5 * MIB, MIB / 2)).toMatchObject({ code: 'CANCELLED' });
  const moved = await shoal(['volume', 'move', 'shop_db', '--to', 'first'], {
    socket: first.socket,
    env: { USER: 'ci' },
  });
  expect(moved, moved.err).toMatchObject({
    code: 0,
    err: expect.stringMatching(/sent ([1-5]\.\d Mi|[\d.]+ (Ki)?)B/),
  });
  const big = (host: Host): Buffer => readFileSync(join(volumeFolder(host, 'shop_db'), 'big'));
  expect(big(first).equals(big(second))).toBe(true);
  expect((await on(first, 'volume', 'ls', '--all')).out).not.toContain('unfinished');
  expect(rowsOn(first)).toBe('saved');
  expect((await on(first, 'events')).out).toContain(
    'volume shop_db was moved from second to first, by an operator on first (ci)',
  );
});

it('a drain whose time is up is listed as failed', async () => {
  // The time is too short for a new report of the other host.
  expect(await on(first, 'host', 'drain', 'second', '--timeout', '1ms')).toMatchObject({ code: 1 });
  const { data } = await createClient(first.socket).call('GET /operations', {});
  expect(data.at(-1)).toMatchObject({ title: 'drain second', state: 'failed', error: { code: 'TIMED_OUT' } });
});

it('names a volume that does not exist', async () => {
  const unknown = await on(first, 'volume', 'backup', 'shop_dp');
  expect(unknown).toMatchObject({ code: 1, err: expect.stringContaining('no such volume: shop_dp') });
});
