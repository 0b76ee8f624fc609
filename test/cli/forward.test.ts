/** `shoal forward` with two real agents (rule A13). The tasks run on the second host. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { startForwarding } from '../../cli/actions/tasks/forward.ts';
import { createClient } from '../../cli/connection/client/client.ts';
import { endAll, type Host, LAUNCHER, on, twoHosts } from './hosts.ts';

/**
 * Port 1 echoes, 2 names its version, 3 ends its half at once and saves the input, 4 resets, and 5 is closed.
 */
const SERVER = `const { env } = process;
const serve = (port, handle) => require('net')
  .createServer({ allowHalfOpen: true }, (socket) => handle(socket.on('error', () => {})))
  .listen(env['PORT_' + port], '127.0.0.1');
serve(1, (socket) => socket.pipe(socket));
serve(3, (socket) => socket.end().pipe(require('fs').createWriteStream(env.SAVED)));
serve(4, (socket) => socket.on('data', () => socket.resetAndDestroy()));
serve(2, (socket) => socket.end(env.VERSION).resume());`;
const PATIENT = { timeout: 60_000, interval: 200 };

let first: Host;
let second: Host;

async function succeed(...args: string[]): Promise<string> {
  const { code, out, err } = await on(first, ...args);
  expect(code, err).toBe(0);
  return out;
}

async function forward(host: Host, wanted: string, remote: number) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const warnings: string[] = [];
  const context = { ...createClient(host.socket), tell: (line: string) => void warnings.push(line) };
  const { localPort, target } = await startForwarding(context, wanted, { local: 0, remote }, stop.signal);
  const open = (): Socket =>
    connect({ host: '127.0.0.1', port: localPort, allowHalfOpen: true }).on('error', () => undefined);
  return { open, localPort, target, warnings };
}

async function echoed(socket: Socket): Promise<Socket> {
  socket.write('x');
  await once(socket, 'data');
  return socket;
}

beforeAll(async () => {
  [first, second] = await twoHosts();
  const app = {
    image: 'x',
    command: [process.execPath, '-e', SERVER],
    environment: { VERSION: 'one', SAVED: join(second.dir, 'saved') },
    ports: ['1', '2', '3', '4', '5'],
    deploy: { placement: { constraints: ['node.hostname==second'] } },
  };
  const services = { app, db: { ...app, volumes: ['data:/data'] } };
  const file = join(first.dir, 'compose.yml');
  writeFileSync(file, JSON.stringify({ services, volumes: { data: null } }));
  await succeed('deploy', '-f', file, 'test');
});
afterAll(endAll);

it('prints its address, outlives an update and a stop, and ends on Ctrl-C', async () => {
  const child = spawn(LAUNCHER, ['--socket', first.socket, '--json', 'forward', 'test_app', '0:2']);
  onTestFinished(() => void child.kill());
  const warnings = text(child.stderr);
  const { address, localPort } = JSON.parse(String(await once(child.stdout, 'data')));
  expect(address).toBe('127.0.0.1');
  const version = () => text(connect(localPort, address));
  await expect.poll(version, PATIENT).toBe('one');
  await succeed('update', 'test_app', '--env', 'VERSION=two');
  await expect.poll(version, PATIENT).toBe('two');
  await succeed('stop', 'test_app');
  await expect(version()).rejects.toThrow('ECONNRESET');
  await succeed('start', 'test_app');
  await expect.poll(version, PATIENT).toBe('two');
  const idle = connect({ host: address, port: localPort, allowHalfOpen: true });
  await once(idle, 'data');
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([0, null]);
  idle.destroy();
  expect(await warnings).toMatch(/warning: test_app .*stopped/);
});

it('gives each connection its own bytes back, whole and in order, while others break off', async () => {
  const ways = [await forward(first, 'test_app', 1), await forward(second, 'test_app', 1)];
  const client = fc.record({
    way: fc.nat(1),
    size: fc.oneof(fc.nat(2), fc.nat(2_000_000)),
    breaksOff: fc.boolean(),
  });
  const law = fc.property(fc.array(client, { minLength: 2, maxLength: 6 }), async (clients) => {
    const runs = clients.map(async ({ way, size, breaksOff }, index) => {
      const sent = createHash('shake128', { outputLength: size }).update(String(index)).digest();
      const socket = ways[way]!.open();
      socket.write(sent);
      if (breaksOff) (await echoed(socket)).resetAndDestroy();
      else expect((await buffer(socket.end())).equals(sent)).toBe(true);
    });
    await Promise.all(runs);
  });
  await fc.assert(law, { numRuns: 10 });
});

it('still delivers input after the task has ended its half, and records one event', async () => {
  const { open } = await forward(first, 'test_app', 3);
  for (const word of ['late', 'later']) {
    const socket = open().resume();
    await once(socket, 'end');
    socket.end(word);
    await expect.poll(() => readFileSync(join(second.dir, 'saved'), 'utf8'), PATIENT).toBe(word);
  }
  expect((await succeed('events')).match(/forwarded to port 3 of test_app\.1/g)).toHaveLength(1);
});

it('stops taking data while the client does not read, and then goes on', async () => {
  const socket = (await forward(first, 'test_app', 1)).open();
  const megabyte = Buffer.alloc(1e6);
  let sent = 0;
  for (let isTaken = true; isTaken; sent++) {
    // The kernel's buffers and the link's windows hold far less.
    expect(sent).toBeLessThan(200);
    isTaken = await new Promise((resolve) => {
      socket.write(megabyte, () => resolve(true));
      setTimeout(resolve, 1_500, false);
    });
  }
  expect((await buffer(socket.end())).length).toBe(sent * 1e6);
});

it('carries 64 connections in each agent, and frees the place of each that ends', async () => {
  const relayed = await forward(first, 'test_app', 1);
  const direct = await forward(second, 'test_app', 1);
  const sockets: Socket[] = [];
  for (const way of [relayed, direct])
    for (let count = 0; count < 32; count++)
      sockets.push(await vi.waitFor(() => echoed(way.open()), PATIENT));
  for (const way of [relayed, direct]) {
    await expect(echoed(way.open())).rejects.toThrow();
    expect(way.warnings.at(-1)).toContain('already forwards 64 connections');
  }
  await succeed('exec', 'test_app', 'true');
  for (const socket of sockets) socket.resetAndDestroy();
  const again: Socket[] = [];
  while (again.length < 64) again.push(await vi.waitFor(() => echoed(relayed.open()), PATIENT));
  await Promise.all(again.map((socket) => once(socket.end(), 'close')));
});

it('stays with one replica only if the service has volumes', async () => {
  expect((await forward(first, 'test_db', 1)).target).toBe('test_db.1');
  expect((await forward(first, 'test_app', 1)).target).toBe('test_app');
});

it.each([
  [4, /^warning: a connection to the task was lost/],
  [5, /^warning: test_app\.1 on second: port 5 is closed: .*localhost$/],
])('resets the client and says why when port %i fails', async (port, line) => {
  const { open, warnings } = await forward(first, 'test_app', port);
  await expect(echoed(open())).rejects.toThrow();
  expect(warnings).toEqual([expect.stringMatching(line)]);
});

it.for(['127.0.0.1', '0.0.0.0', '::1', '::'])(
  'leaves a port to a local server on %s',
  async (host, { skip }) => {
    const local = createServer((socket) => socket.destroy());
    await once(local.listen({ host, port: 0, ipv6Only: true }), 'listening').catch(() => skip('no IPv6'));
    const stop = new AbortController();
    onTestFinished(() => {
      stop.abort();
      local.close();
    });
    const { port } = local.address() as AddressInfo;
    const context = { ...createClient(first.socket), tell: () => undefined };
    const started = startForwarding(context, 'test_app', { local: port, remote: 1 }, stop.signal);
    await expect(started).rejects.toThrow(`local port ${port} is in use`);
  },
);

it('refuses to start with one line', async () => {
  const { localPort } = await forward(first, 'test_app', 1);
  for (const [target, ports, code, words] of [
    ['test_app', `${localPort}:1`, 1, `local port ${localPort} is in use`],
    ['test_app.2', '0:1', 1, 'test_app has no task 2'],
    ['test_app', '0:6', 1, 'no address of its own'],
    ['test_app', '0', 2, 'LOCAL:PORT'],
    ['test_app', '70000:1', 2, 'LOCAL:PORT'],
    ['test_app', '1:db:1', 2, 'LOCAL:PORT'],
  ] as const) {
    const ran = await on(first, 'forward', target, ports);
    expect(ran.err.trim().split('\n')).toEqual([expect.stringContaining(words)]);
    expect(ran.code).toBe(code);
  }
});
