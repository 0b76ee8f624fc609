/** The kernel's acknowledgements tell a dead link from a busy one (rules V28, N24). */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { delay } from '../../agent/base/waiting.ts';
import { type AskContext, askHosts } from '../../agent/between/calls/ask-hosts.ts';
import { isLinkDead } from '../../agent/drivers/mesh/dead-links.ts';
import type { MeshLink } from '../../agent/drivers/mesh/links.ts';
import type { CallStream } from '../../agent/drivers/mesh/mesh.ts';
import { loadTcpInfoBinding, type TcpInfo, tcpInfo } from '../../agent/drivers/mesh/tcp-info.ts';
import { probePathMtu } from '../../agent/drivers/network/paths.ts';
import { hostOf, readyMesh } from './mesh/scenario.ts';

afterEach(() => void vi.useRealTimers());

const STUCK: TcpInfo = { isWaiting: true, isRepeating: true, ackedBytes: 1, roundTripMs: 0 };

function secondOfDeath(infoAt: (second: number) => Partial<TcpInfo>): number | null {
  vi.useFakeTimers();
  const link = {} as MeshLink;
  for (let second = 0; second < 60; second++) {
    if (isLinkDead(link, { ...STUCK, ...infoAt(second) })) return second;
    vi.advanceTimersByTime(1_000);
  }
  return null;
}

it('a link is dead after 8 s and a round trip without an acknowledgement, and never while it makes progress', () => {
  expect(secondOfDeath(() => ({}))).toBe(8);
  expect(secondOfDeath(() => ({ roundTripMs: 5_000 }))).toBe(13);
  expect(secondOfDeath((second) => ({ ackedBytes: Math.floor(second / 7) }))).toBeNull();
  expect(secondOfDeath((second) => ({ isWaiting: second % 5 === 0 }))).toBeNull();
});

it.runIf(process.platform === 'linux')('a program that reads nothing owes no acknowledgement', async () => {
  await loadTcpInfoBinding();
  const server = createServer({ pauseOnConnect: true }, (guest) => guest.unref()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { address, port } = server.address() as AddressInfo;
  const socket = connect(port, address);
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  socket.write(Buffer.alloc(32 * 1024 * 1024));
  await expect.poll(() => tcpInfo(socket)?.ackedBytes, { timeout: 20_000 }).toBeGreaterThan(10_000);
  expect(await probePathMtu({ address, port, mtu: 1_500 }, 1_000)).toBe('reached');
  await expect.poll(() => tcpInfo(socket)?.isWaiting, { timeout: 20_000 }).toBe(false);
  expect(socket.writableLength).toBeGreaterThan(0);
});

it.each([
  { isSilent: true, isOptional: true, ms: 300, result: { reason: 'it is unreachable' } },
  { isSilent: false, isOptional: true, ms: 1_500, result: { answer: 'late' } },
  { isSilent: true, isOptional: false, ms: 1_500, result: { answer: 'late' } },
])('a question (optional: $isOptional) to a host (silent: $isSilent) takes $ms ms', async (one) => {
  const mesh = readyMesh(2);
  vi.useFakeTimers();
  const began = Date.now();
  const member: AskContext = {
    identity: { host: hostOf(mesh, 1).id },
    loop: hostOf(mesh, 1).agent!.loop,
    mesh: { call: async () => ({}) as CallStream, overdueMs: () => (one.isSilent ? Date.now() - began : 0) },
  };
  const late = () => delay(1_500).then(() => 'late');
  const ways = { here: late, there: late, isOptional: one.isOptional };
  const asked = askHosts(member, [hostOf(mesh, 2).id], 2_000, ways);
  const tookMs = asked.then(() => Date.now() - began);
  await vi.advanceTimersByTimeAsync(5_000);
  expect(await asked).toMatchObject([one.result]);
  expect(await tookMs).toBe(one.ms);
});
