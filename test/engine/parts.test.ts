import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { expect, test } from 'vitest';
import { semaphore } from '../../agent/base/semaphore.ts';
import { openDockerClient } from '../../agent/drivers/engine/docker/client.ts';
import { connectDocker } from '../../agent/drivers/engine/docker/connection.ts';
import { parseDockerEvent } from '../../agent/drivers/engine/docker/events.ts';
import { isImageReference, repositoryAndTag } from '../../agent/drivers/engine/docker/image.ts';
import { assertEngineAnswers } from '../../agent/drivers/engine/docker/leaving.ts';
import { parseLogLines } from '../../agent/drivers/engine/docker/logs.ts';
import { type EngineLogLine, openEngine } from '../../agent/drivers/engine/engine.ts';
import { createKeyedQueue } from '../../agent/drivers/engine/keyed-queue.ts';
import { lineSplitter } from '../../agent/drivers/engine/lines.ts';
import { createEngineEventReporter } from '../../agent/drivers/engine/reporter.ts';
import { ENGINE_TIMING } from '../../agent/drivers/engine/timing.ts';
import type { EngineEvent, ObservedContainer } from '../../protocol/base/engine.ts';
import { plan } from './beds.ts';
import { gone, isInventory, isPullFailed, isUp, record, startFailed } from './record.ts';

const owner = { mesh: () => 'm', host: 'h' };

test('lines are right when chunks cut characters or line ends, and without an end', () => {
  const splitter = lineSplitter(10);
  const bytes = Buffer.from('grün\r\n\nlast');
  const cut = bytes.indexOf(Buffer.from('ü')) + 1;
  expect(splitter.push(bytes.subarray(0, cut))).toEqual([]);
  expect(splitter.push(bytes.subarray(cut))).toEqual([{ line: 'grün\r' }, { line: '' }]);
  expect(splitter.pendingBytes()).toBe(4);
  expect(splitter.end()).toEqual([{ line: 'last' }]);
  expect(splitter.end()).toEqual([]);
  expect(splitter.push(Buffer.from(`${'€'.repeat(7)}\n`))).toEqual([
    { line: '€€€', isPartial: true },
    { line: '€€€', isPartial: true },
    { line: '€' },
  ]);
});

const frame = (stream: number, text: string): Buffer => {
  const header = Buffer.alloc(8);
  header[0] = stream;
  header.writeUInt32BE(Buffer.byteLength(text), 4);
  return Buffer.concat([header, Buffer.from(text)]);
};

const readLog = async (log: Buffer, size = 7): Promise<EngineLogLine[]> => {
  const found = [];
  for await (const line of parseLogLines(chunks(log, size))) found.push(line);
  return found;
};

test('frames of a Docker log are read however they are cut', async () => {
  const log = Buffer.concat([frame(1, 'one\ntw'), frame(2, 'err\n'), frame(1, 'o\n'), frame(1, 'rest')]);
  for (const size of [1, 3, 8, 1000]) {
    const found = (await readLog(log, size)).map(({ stream, line }) => `${stream} ${line}`);
    expect(found).toEqual(['stdout one', 'stderr err', 'stdout two', 'stdout rest']);
  }
});

test('each frame of a Docker log has a stamp, which is not part of the line', async () => {
  const [first, second] = ['2026-01-31T12:00:00.000000001Z', '2026-01-31T12:00:00.000000002Z'];
  const log = [frame(1, `${first} a long`), frame(1, `${second}  line\n`), frame(1, 'no stamp\n')];
  expect(await readLog(Buffer.concat(log))).toEqual([
    { stream: 'stdout', line: 'a long line', at: second },
    { stream: 'stdout', line: 'no stamp', at: second },
  ]);
});

test('a log without frames, as of a container with a terminal, is read line by line', async () => {
  const stamp = (second: number): string => `2026-01-31T12:00:0${second}.5Z`;
  const log = Buffer.from(`${stamp(1)} one\r\n${stamp(2)} \r\n${stamp(3)} no end`);
  for (const size of [1, 30, 1000]) {
    expect(await readLog(log, size)).toEqual([
      { stream: 'stdout', line: 'one', at: stamp(1) },
      { stream: 'stdout', line: '', at: stamp(2) },
      { stream: 'stdout', line: 'no end', at: stamp(3) },
    ]);
  }
});

test('a long line of a container with a terminal loses the times of its pieces', async () => {
  const [at, piece] = ['2026-01-31T12:00:01.5Z', 'x'.repeat(16 * 1024)];
  const log = Buffer.from(`${at} ${piece}${at} ${piece}${at} end\r\n`);
  for (const size of [1000, 100_000])
    expect(await readLog(log, size)).toEqual([{ stream: 'stdout', line: `${piece}${piece}end`, at }]);
});

test.each([
  ['2026-01-01T03:15:00.123456789+05:30', '2025-12-31T21:45:00.123456789Z'],
  ['2026-01-31T22:00:00.000000001-08:00', '2026-02-01T06:00:00.000000001Z'],
  ['2026-01-31T12:00:00.5+00:00', '2026-01-31T12:00:00.5Z'],
])('stamps of the log driver `local` are read in the time zone of the host: %s', async (stamp, at) => {
  expect(await readLog(frame(2, `${stamp} 12:00 text\n`))).toEqual([
    { stream: 'stderr', line: '12:00 text', at },
  ]);
});

test('an error of the engine in a log, and a log that breaks off, are errors and neither lines nor an end', async () => {
  const seen: string[] = [];
  const read = async (log: Buffer): Promise<void> => {
    for await (const { line } of parseLogLines(chunks(log, 5))) seen.push(line);
  };
  const error = frame(3, 'Error grabbing logs: invalid character\n');
  await expect(read(Buffer.concat([frame(1, 'one\n'), error]))).rejects.toThrow(
    'the engine reports: Error grabbing logs: invalid character',
  );
  const cut = Buffer.concat([frame(1, 'two\n'), frame(1, 'three\n').subarray(0, 10)]);
  await expect(read(cut)).rejects.toThrow("the engine's response was interrupted");
  expect(seen).toEqual(['one', 'two']);
});

async function* chunks(data: Buffer, size: number): AsyncIterable<Buffer> {
  for (let at = 0; at < data.length; at += size) yield data.subarray(at, at + size);
}

test('events of the engine are read, and other lines ignored', () => {
  const actor = { ID: 'abc', Attributes: { name: 'web.1' } };
  const health = JSON.stringify({ Action: 'health_status: healthy', Actor: actor });
  expect(parseDockerEvent(health)).toEqual({ action: 'health_status', id: 'abc', name: 'web.1' });
  const ended = (exitCode: string) =>
    JSON.stringify({ Action: 'exec_die', Actor: { ID: 'abc', Attributes: { name: 'web.1', exitCode } } });
  expect(parseDockerEvent(ended('1'))).toMatchObject({ action: 'exec_die' });
  for (const line of [
    ended('0'),
    '',
    'null',
    '{}',
    '{"Action":"die"}',
    '{"Action":"die","Actor":{"ID":1}}',
    'x',
  ]) {
    expect(parseDockerEvent(line)).toBeNull();
  }
});

test('image references are split into name and tag', () => {
  expect(repositoryAndTag('web')).toEqual({ fromImage: 'web', tag: 'latest' });
  expect(repositoryAndTag('host:5000/web')).toEqual({ fromImage: 'host:5000/web', tag: 'latest' });
  expect(repositoryAndTag('host:5000/a/web:1.2')).toEqual({ fromImage: 'host:5000/a/web', tag: '1.2' });
  expect(repositoryAndTag('web:1@sha256:ab')).toEqual({ fromImage: 'web:1', tag: 'sha256:ab' });
  for (const bad of ['', '../x', 'a/../b', 'a b', 'a?b', '/web', 'a//b'])
    expect(isImageReference(bad)).toBe(false);
});

test('a semaphore lets few in at once, and does not wait for those that stay', async () => {
  const narrow = semaphore(1, 30);
  const order: string[] = [];
  const { promise: release, resolve } = Promise.withResolvers<void>();
  const stuck = narrow.run(async () => {
    order.push('stuck in');
    await release;
    order.push('stuck out');
  });
  await narrow.run(async () => void order.push('next'));
  resolve();
  await stuck;
  await Promise.all([1, 2].map((n) => narrow.run(async () => void order.push(`${n}`))));
  expect(order).toEqual(['stuck in', 'next', 'stuck out', '1', '2']);
});

test('lanes keep the order for each name only, and a turn may come too late', async () => {
  const byName = createKeyedQueue();
  const order: string[] = [];
  const { promise: release, resolve } = Promise.withResolvers<void>();
  const first = byName.run('a', () => release);
  await byName.run('b', async () => void order.push('b'));
  expect(await byName.runWithin('a', 20, async () => void order.push('late'))).toBe(false);
  const second = byName.runWithin('a', 5_000, async () => void order.push('a'));
  resolve();
  await first;
  expect(await second).toBe(true);
  await expect(byName.run('a', () => Promise.reject(new Error('x')))).rejects.toThrow('x');
  await byName.run('a', async () => void order.push('after'));
  expect(order).toEqual(['b', 'a', 'after']);
});

const observed = (name: string, over: Partial<ObservedContainer> = {}): ObservedContainer => ({
  id: name,
  name,
  claim: `${name}|1`,
  state: 'running',
  health: 'none',
  ports: [],
  ...over,
});

test('nothing overtakes an inventory, nothing is reported twice, and an abandoned inventory never', async () => {
  const told: string[] = [];
  const events = createEngineEventReporter((event) => void told.push(describeEvent(event)));
  const { promise: list, resolve } = Promise.withResolvers<ObservedContainer[]>();
  const first = events.inventory(() => list);
  events.started(observed('new'));
  const second = events.inventory(async () => [observed('old'), observed('new')]);
  expect(told).toEqual([]);
  resolve([observed('old')]);
  await Promise.all([first, second]);
  expect(told).toEqual(['inventory old', 'started new', 'inventory old new']);

  told.length = 0;
  events.changed(observed('old'));
  events.changed(observed('old', { health: 'healthy' }));
  events.vanished('nobody');
  events.gone('new', 'new|0');
  events.vanished('new');
  events.vanished('new');
  expect(told).toEqual(['changed old', 'gone new', 'gone new']);

  told.length = 0;
  const { promise: never, resolve: late } = Promise.withResolvers<ObservedContainer[]>();
  const lost = events.inventory(() => never);
  events.gone('old', 'old|1');
  events.abandonInventory();
  events.tell({ event: 'down', reason: 'x' });
  late([observed('ghost')]);
  await lost;
  expect(told).toEqual(['gone old', 'down']);
});

function describeEvent(event: EngineEvent): string {
  if (event.event === 'inventory')
    return ['inventory', ...event.containers.map(({ name }) => name)].join(' ');
  if ('container' in event) return `${event.event} ${event.container.name}`;
  return 'name' in event ? `${event.event} ${event.name}` : event.event;
}

test('a start that ended before it was reported is reported as start and end', () => {
  const told: string[] = [];
  const events = createEngineEventReporter((event) => void told.push(describeEvent(event)));
  events.started(observed('brief', { state: 'exited', exitCode: 0 }));
  events.changed(observed('brief', { state: 'exited', exitCode: 0 }));
  expect(told).toEqual(['started brief', 'changed brief']);
});

test('engine URLs are accepted or refused', () => {
  for (const url of [
    'none',
    'process:/tmp/x',
    'unix:///var/run/docker.sock',
    'tcp://[::1]:2375',
    'tcp://box:2375',
  ]) {
    expect(openEngine(url, owner)).toHaveProperty('perform');
  }
  expect(openEngine('process:', owner, { processDir: '/tmp/x' })).toHaveProperty('perform');
  for (const url of ['', 'docker', 'unix://', 'tcp://box', 'tcp://box:x', 'process:']) {
    expect(() => openEngine(url, owner)).toThrow(/^--engine/);
  }
});

test('a host without an engine answers every operation', async () => {
  const engine = openEngine('none', owner);
  const seen = record(engine);
  expect((await seen.until('up', isUp)).info).toMatchObject({ kind: 'none', memoryBytes: 0, nanoCpus: 0 });
  expect((await seen.until('inventory', isInventory)).containers).toEqual([]);
  engine.perform({ op: 'start', container: plan('a.1', 'true') });
  expect((await seen.until('failure', startFailed('a.1|1'))).reason).toMatch(/runs no containers/);
  engine.perform({ op: 'pull', image: 'x' });
  await seen.until('failure', isPullFailed);
  engine.perform({ op: 'stop', name: 'a.1', claim: 'a.1|1', graceMs: 0 });
  await seen.until('gone', gone('a.1'));
  await engine.close();
});

test('an engine that answers only on old connections is ending, and one that is slow on all is not', async () => {
  let isSlow = false;
  let old: Set<Socket> | null = null;
  const sockets = new Set<Socket>();
  const server = createServer(({ socket }, response) => {
    sockets.add(socket);
    // systemd may keep a new connection for the next engine in this way.
    if (old && !old.has(socket)) return;
    setTimeout(() => response.end('OK'), isSlow ? 1_300 : 0);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const connection = connectDocker({ url: 'here', host: '127.0.0.1', port });
  await connection.call('answer', 60_000, { path: '/_ping' });
  await assertEngineAnswers(connection, ENGINE_TIMING);
  isSlow = true;
  await assertEngineAnswers(connection, ENGINE_TIMING);
  isSlow = false;
  // The slow calls are over, so a connection is free.
  await connection.call('answer', 60_000, { path: '/_ping' });
  old = new Set(sockets);
  await expect(assertEngineAnswers(connection, ENGINE_TIMING)).rejects.toThrow(/accepts no new connections/);
  connection.close();
  server.closeAllConnections();
  server.close();
});

test('a call that passes its deadline, or is cancelled, fails with one line and ends its connection', async () => {
  const sockets: Socket[] = [];
  const server = createServer(({ url, socket }, response) => {
    if (url === '/_ping') return void response.end('OK');
    sockets.push(socket);
    if (url === '/half') response.write('{');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const connection = connectDocker({ url: 'here', host: '127.0.0.1', port });
  for (const path of ['/silent', '/half'])
    await expect(connection.call('answer', 500, { path })).rejects.toThrow(
      'the engine did not answer in 0.5 s',
    );

  const [early, late] = [new AbortController(), new AbortController()];
  const known = sockets.length;
  const opening = connection.open('answer', 60_000, early.signal, { path: '/silent' });
  await expect.poll(() => sockets.length).toBeGreaterThan(known);
  early.abort();
  await expect(opening).rejects.toThrow('cancelled');
  const stream = await connection.open('answer', 60_000, late.signal, { path: '/half' });
  late.abort();
  await expect(stream.toArray()).rejects.toThrow();
  await expect.poll(() => sockets.every(({ destroyed }) => destroyed)).toBe(true);
  connection.close();
  server.close();
});

const hasIPv6 = Object.values(networkInterfaces()).some((all) =>
  all?.some(({ address }) => address === '::1'),
);

test.skipIf(!hasIPv6)('an engine at an IPv6 address that begins like a scheme can be reached', async () => {
  const server = createServer((_, response) => response.end('OK')).listen(0, '::1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = openDockerClient({ host: '0:0:0:0:0:0:0:1', port });
  expect(await client.ask((docker) => docker.ping(), new AbortController().signal)).toBe('OK');
  client.close();
  server.close();
});

test("calls name a version of the API: the engine's own, or the newest tested one", async () => {
  let told = '1.47';
  const asked: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    asked.push(url);
    response.setHeader('api-version', told).end('{}');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const ask = async (): Promise<string | undefined> => {
    const connection = connectDocker({ url: 'here', host: '127.0.0.1', port });
    await connection
      .call('return its system info', 60_000, { path: '/info' })
      .finally(() => connection.close());
    return asked.at(-1)?.split('?')[0];
  };
  expect(await ask()).toBe('/v1.47/info');
  told = '1.99';
  expect(await ask()).toBe('/v1.51/info');
  told = '1.40';
  await expect(ask()).rejects.toThrow(
    /^this Docker is too old \(API 1\.40\): shoal needs Docker 20\.10 or newer \(API 1\.41\)$/,
  );
  server.closeAllConnections();
  server.close();
});
