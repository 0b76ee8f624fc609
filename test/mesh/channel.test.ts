/** Channels between child processes, over real links. */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { type BulkChannel, openBulkChannel, openLocalBulkPair } from '../../agent/between/bulk/channel.ts';
import { openDirectConnection } from '../../agent/between/bulk/direct.ts';
import { startBulkChild } from '../../agent/between/bulk/process.ts';
import { upgradeToTls } from '../../agent/between/bulk/tls.ts';
import type { CallStream } from '../../agent/drivers/mesh/mesh.ts';
import type { TestChild } from './channel-child.ts';
import { closeAll, dialled, happens, newRoot, startNode, until } from './nodes.ts';

const PROGRAM = new URL('./channel-child.ts', import.meta.url);
const PIECES = [1, 3, 70_000, 2_000_000, 5].map((bytes) => randomBytes(bytes));
const SUM = createHash('sha256').update(Buffer.concat(PIECES)).digest('hex');
const AGENT = { pieces: () => PIECES };
type Pair = [BulkChannel<TestChild>, BulkChannel<TestChild>];

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanups.splice(0)) cleanUp();
  await closeAll();
});

async function listen(onSocket: (socket: Socket) => void) {
  const server = createServer({ allowHalfOpen: true }, onSocket).listen(0, '127.0.0.1');
  cleanups.push(() => server.close());
  await once(server, 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

/** Links two nodes by a forwarder that only one can dial, as behind NAT. The other node opens a call. */
async function linked() {
  const root = newRoot();
  const [inner, outer] = [await startNode(root), await startNode(root)];
  const seen: Buffer[] = [];
  const { server, port } = await listen((near) => {
    const far = connect({ port: outer.mesh.address.port, host: '127.0.0.1', allowHalfOpen: true });
    near.on('error', () => far.destroy()).pipe(far);
    far.on('error', () => near.destroy()).pipe(near);
    for (const socket of [near, far]) socket.on('data', (bytes: Buffer) => seen.push(bytes));
  });
  await expect.poll(() => dialled(inner.mesh, port), { timeout: 60_000 }).toBe(outer.host);
  await until('the link', () => outer.up.length > 0);
  const call = await outer.mesh.call(inner.host, new AbortController().signal);
  await until('the call', () => inner.calls.length === 1);
  const open = (stream: CallStream) => openBulkChannel<TestChild>(stream, PROGRAM, AGENT);
  const channels = (): Promise<Pair> => Promise.all([open(call), open(inner.calls[0]!)]);
  return { root, inner, outer, call, forwarder: server, seen, channels };
}

async function expectBothWays([one, other]: Pair): Promise<void> {
  const [here, there] = await Promise.all([
    one.child.receive(),
    other.child.receive(),
    one.child.send(),
    other.child.send(),
  ]);
  expect([here, there]).toEqual([SUM, SUM]);
}

const isRunning = (pid: number): boolean =>
  existsSync(`/proc/${pid}`) && !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));

test('data goes encrypted over a connection of its own, and the children end with the link (rules B1, B2)', async () => {
  const { inner, outer, seen, channels } = await linked();
  const pair = await channels();
  expect(pair.map(({ isDirect }) => isDirect)).toEqual([true, true]);
  await expectBothWays(pair);
  const wire = Buffer.concat(seen);
  expect(wire.length).toBeGreaterThan(4e6);
  expect(wire.includes(PIECES[3]!.subarray(1_000, 1_032))).toBe(false);
  const pids = (await Promise.all(pair.map(({ child }) => child.pids()))).flat();
  expect(pids.filter(isRunning)).toHaveLength(4);
  inner.mesh.drop(outer.host);
  await Promise.all(pair.map(({ ended }) => ended));
  expect(pids.filter(isRunning)).toEqual([]);
  await expect(pair[0].child.send()).rejects.toThrow('the connection broke');
});

test.each(['listener', 'dialler'])('the agent of the %s may start its child late', async (late) => {
  const { inner, call } = await linked();
  const ends = await Promise.all([call, inner.calls[0]!].map(openDirectConnection));
  const [last, first] = late === 'listener' ? ends : ends.toReversed();
  cleanups.push(() => last!.socket.destroy());
  const early = startBulkChild<TestChild>(PROGRAM, AGENT, first!);
  cleanups.push(() => early.end('the test is over'));
  const { bytesRead } = last!.socket;
  expect(await happens(() => last!.socket.bytesRead > bytesRead, 1_500)).toBe(false);
  const other = startBulkChild<TestChild>(PROGRAM, AGENT, last!);
  cleanups.push(() => other.end('the test is over'));
  await early.remote.sendCut();
  await expect(other.remote.receive()).rejects.toThrow('the connection broke');
});

test('data goes over the call if no other connection can be made, and a crash ends both children', async () => {
  const { forwarder, channels } = await linked();
  forwarder.close();
  const pair = await channels();
  expect(pair.map(({ isDirect }) => isDirect)).toEqual([false, false]);
  await expectBothWays(pair);
  await expect(pair[0].child.crash()).rejects.toThrow('a bug in the child');
  await Promise.all(pair.map(({ ended }) => ended));
});

test('a host that expects a connection takes only its ticket, and still lets members in', async () => {
  const { root, outer, call } = await linked();
  if (!call.second || !('expect' in call.second)) return expect.unreachable();
  const ticket = randomBytes(16);
  const { arrival } = call.second.expect(ticket);
  const { port } = outer.mesh.address;
  const show = (shown: Buffer): Socket => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    cleanups.push(() => socket.destroy());
    socket.write(Buffer.concat([Buffer.from('\0shoal bulk 1\n'), shown]));
    return socket;
  };
  await once(show(randomBytes(16)), 'connect');
  const third = await startNode(root);
  await expect.poll(() => dialled(third.mesh, port), { timeout: 60_000 }).toBe(outer.host);
  const right = show(ticket);
  const taken = await arrival;
  expect(taken.remotePort).toBe(right.localPort);
  taken.destroy();
});

test('both ends refuse another key (rule B1)', async () => {
  const served = Promise.withResolvers<unknown>();
  const { port } = await listen((socket) =>
    served.resolve(upgradeToTls(socket, { key: randomBytes(32), isServer: true })),
  );
  const client = upgradeToTls(connect(port, '127.0.0.1'), { key: randomBytes(32), isServer: false });
  await Promise.all(
    [client, served.promise].map((end) => expect(end).rejects.toThrow('could not be secured')),
  );
});

test.each([true, false])(
  'a handshake fails when the other end closes (as the server: %s)',
  async (isServer) => {
    const { port } = await listen((socket) => socket.resume().end());
    const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
    await once(socket, 'connect');
    await expect(upgradeToTls(socket, { key: randomBytes(32), isServer })).rejects.toThrow('ECONNRESET');
  },
);

test('a payload without its end mark is an error (rule B3)', async () => {
  const [one, other] = openLocalBulkPair<TestChild>(PROGRAM, AGENT, AGENT);
  await one.child.sendCut();
  await expect(other.child.receive()).rejects.toThrow('the connection broke');
  other.close();
  await Promise.all([one.ended, other.ended]);
});
