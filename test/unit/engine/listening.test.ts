/** The agent finds out which ports a container listens on (rule C57). */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parseListeningPorts, tcpTableReader } from '../../../agent/drivers/engine/docker/listening.ts';
import { type ListeningPorts, watchListeningPorts } from '../../../agent/features/checks/ports.ts';
import type { ObservedContainer } from '../../../protocol/base/engine.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import type { ContainerCheckPlan } from '../../../protocol/views/queries/checks.ts';

const REACHABLE = ['00000000', '7F00000A', '0'.repeat(32), '0000000000000000FFFF00000200000A'];
const LOOPBACK = ['0100007F', '0B00007F', `${'0'.repeat(24)}01000000`, '0000000000000000FFFF00000100007F'];
const WAIT = { timeout: 20_000 };

it('takes from any table of sockets just those that listen beyond loopback', () => {
  const random = createRandom(1);
  for (let round = 0; round < 200; round++) {
    const expected = new Set<number>();
    const lines = Array.from({ length: randomBelow(random, 20) }, (_, at) => {
      const address = [...REACHABLE, ...LOOPBACK][randomBelow(random, 8)]!;
      const port = 1 + randomBelow(random, 65_535);
      const state = ['0A', '01', '06'][randomBelow(random, 3)];
      if (state === '0A' && REACHABLE.includes(address)) expected.add(port);
      const hex = port.toString(16).toUpperCase().padStart(4, '0');
      return `${String(at).padStart(4)}: ${address}:${hex} 00000000:0000 ${state} 00000000:00000000`;
    });
    expect(
      new Set(parseListeningPorts(['  sl  local_address rem_address   st', ...lines].join('\n'))),
    ).toEqual(expected);
  }
});

it('reads the table again only if the number of sockets has changed, or after some seconds', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-sockets-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'net'));
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const read = tcpTableReader(folder, '');
  function readWith(count: number, table: string): Promise<string> {
    writeFileSync(join(folder, 'net/sockstat'), `sockets: used 9\nTCP: inuse ${count} orphan 0\n`);
    writeFileSync(join(folder, 'net/tcp'), table);
    return read();
  }
  expect(await readWith(1, 'first')).toBe('first');
  expect(await readWith(1, 'second')).toBe('first');
  expect(await readWith(2, 'second')).toBe('second');
  clock.mockReturnValue(6_000);
  expect(await readWith(2, 'third')).toBe('third');
  expect(await readWith(0, 'never read')).toBe('');
});

it('finds a new port although the process still holds a connection that was reset', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-sockets-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const part of ['net', 'fd']) mkdirSync(join(folder, part));
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const read = tcpTableReader(folder, '');
  writeFileSync(join(folder, 'net/sockstat'), 'TCP: inuse 1 orphan 0\n');
  symlinkSync('socket:[7]', join(folder, 'fd/3'));
  writeFileSync(join(folder, 'net/tcp'), '0: 00000000:9000 00000000:0000 01 0:0 0:0 0 0 0 7 1');
  expect(parseListeningPorts(await read())).toEqual([]);
  writeFileSync(join(folder, 'net/tcp'), '0: 00000000:0050 00000000:0000 0A 0:0 0:0 0 0 0 8 1');
  clock.mockReturnValue(180_000);
  expect(parseListeningPorts(await read())).toEqual([80]);
});

it('misses no port when sockets come and go, and reads nothing while the main process keeps its own', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-sockets-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const part of ['net', 'fd']) mkdirSync(join(folder, part));
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const random = createRandom(2);
  const read = tcpTableReader(folder, '');
  const lineOf = (address: string, port: number, state: string) =>
    `   0: ${address}:${port.toString(16).toUpperCase()} 00000000:0000 ${state} 00000000:00000000 00:00000000 00000000     0        0 ${port} 1`;
  const sockets = new Map<number, { line: string; isOfMain: boolean }>();
  for (let port = 5_000; port < 5_300; port++) {
    const file = randomBelow(random, 3);
    sockets.delete(file);
    rmSync(join(folder, `fd/${file}`), { force: true });
    if (randomBelow(random, 4) > 0) {
      const isOfMain = randomBelow(random, 4) > 0;
      sockets.set(file, { line: lineOf('00000000', port, randomBelow(random, 2) ? '0A' : '01'), isOfMain });
      if (isOfMain) symlinkSync(`socket:[${port}]`, join(folder, `fd/${file}`));
    }
    const lines = [lineOf('0B00007F', 40_000, '0A'), ...[...sockets.values()].map(({ line }) => line)];
    const table = lines.join('\n');
    writeFileSync(join(folder, 'net/sockstat'), `TCP: inuse ${lines.length} orphan 0\n`);
    writeFileSync(join(folder, 'net/tcp'), table);
    clock.mockReturnValue(port * 60_000);
    expect(await read()).toBe(table);
    if (![...sockets.values()].every(({ isOfMain }) => isOfMain)) continue;
    rmSync(join(folder, 'net/tcp'));
    clock.mockReturnValue(port * 60_000 + 30_000);
    expect(await read()).toBe(table);
  }
});

it.each([
  ['', '0.0.0.0'],
  ['6', '::'],
] as const)("finds each port in the kernel's tcp%s, wherever its pages end", async (suffix, address) => {
  const ports: number[] = [];
  while (ports.length < 60) {
    const server = createServer().listen(0, address);
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    ports.push((server.address() as AddressInfo).port);
    // Other tests may close sockets between two pages.
    const read = async () => parseListeningPorts(await tcpTableReader('/proc/self', suffix)());
    await expect.poll(read, WAIT).toEqual(expect.arrayContaining(ports));
  }
});

function watching(
  open: Parameters<typeof watchListeningPorts>[1],
  namedPorts: number[] = [],
): ListeningPorts[] {
  const told: ListeningPorts[] = [];
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const checked = () => ({ address: '127.0.0.1', namedPorts, mustListen: true }) as ContainerCheckPlan;
  const container = { id: 'c1' } as ObservedContainer;
  watchListeningPorts({ container, checked, signal: stop.signal }, open, [], (ports) => told.push(ports));
  return told;
}

it('tells only of changes, and a failed reading is none', async () => {
  const readings = [[], [80], null, [80], [80, 81]];
  const told = watching(async () => async () => readings.shift() ?? Promise.reject(new Error('gone')));
  await expect.poll(() => told, WAIT).toEqual([[80], [80, 81]]);
});

it('connects to the named ports if the sockets cannot be read, and knows nothing without any', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const told = [watching(async () => null, [port]), watching(async () => null)];
  await expect.poll(() => told, WAIT).toEqual([[[port]], [undefined]]);
});
