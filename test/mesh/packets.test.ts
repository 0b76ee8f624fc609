/** The pieces of messages leave a host together. */
import { Socket } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import { bytesOf, closeAll, floodStands, newRoot, startNode, until } from './nodes.ts';

afterEach(closeAll);
afterEach(() => vi.restoreAllMocks());

test('a message takes one write to the socket', async () => {
  const root = newRoot();
  const [a, b] = await Promise.all([startNode(root), startNode(root)]);
  a.mesh.setLinks([b.target()]);
  await floodStands([a, b]);
  a.mesh.send(b.host, bytesOf('opens the stream'));
  await until('the first message', () => b.frames.length === 1);

  const writes = [vi.spyOn(Socket.prototype, '_write'), vi.spyOn(Socket.prototype, '_writev')];
  const toB = (socket: unknown): boolean =>
    socket instanceof Socket && socket.remotePort === b.mesh.address.port;
  for (let count = 2; count <= 21; count++) {
    a.mesh.send(b.host, new Uint8Array(2_000));
    await until('the message', () => b.frames.length === count);
  }
  // Without joining, each message would take four.
  const count = writes.flatMap(({ mock }) => mock.contexts).filter(toB).length;
  expect(count).toBeGreaterThanOrEqual(20);
  expect(count).toBeLessThan(30);
});
