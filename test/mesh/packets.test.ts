/** A host sends no more packets than it must. */
import { Socket } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import { bytesOf, closeAll, floodStands, link, newRoot, startNode, until } from './nodes.ts';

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

test('a flood is not relayed to the neighbours whose copies have come meanwhile', async () => {
  const root = newRoot();
  const nodes = await Promise.all(Array.from({ length: 6 }, () => startNode(root)));
  // Four relays lie between the first node and the second.
  link(nodes, (at) => (at < 2 ? [2, 3, 4, 5] : [0, 1]));
  await floodStands(nodes);
  const [origin, ...others] = nodes;

  const writes = [vi.spyOn(Socket.prototype, '_write'), vi.spyOn(Socket.prototype, '_writev')];
  const floods = 40;
  for (let count = 1; count <= floods; count++) {
    origin!.mesh.broadcast(bytesOf(`news ${count}`));
    await until('the flood', () => others.every((node) => node.floods.includes(`news ${count}`)));
  }
  // Each of the eight links carries one copy. Relaying the first copy at once would add three.
  expect(writes.flatMap(({ mock }) => mock.contexts).length / floods).toBeLessThan(9.5);
});
