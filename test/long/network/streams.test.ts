/** Streams between hosts carry any amount, at the pace of their reader and in bounded memory. */
import { createHash } from 'node:crypto';
import { afterEach, expect, test } from 'vitest';
import type { CallStream } from '../../../agent/drivers/mesh/mesh.ts';
import {
  bytesOf,
  cable,
  closeAll,
  dialled,
  floodStands,
  fullMesh,
  newRoot,
  startNode,
  until,
} from '../../mesh/nodes.ts';

afterEach(closeAll);

const MB = 1024 * 1024;
const PIECE_BYTES = 64 * 1024;
const TOTAL_BYTES = Number(process.env['SHOAL_TEST_MEGABYTES'] ?? 60) * MB;
/** After this much, the reader sometimes takes single messages, so that the sender fills its window. */
const FAST_BYTES = 25 * MB;
const SINGLE_MESSAGES = 16;
/** Most that both hosts hold together: two windows, and what the sender writes ahead. */
const HELD_BYTES = 2 * MB;

interface Sending {
  sentBytes: number;
}

async function send(stream: CallStream, sending: Sending): Promise<string> {
  const hash = createHash('md5');
  const piece = Buffer.alloc(PIECE_BYTES);
  while (sending.sentBytes < TOTAL_BYTES) {
    piece.writeUInt32BE(sending.sentBytes / PIECE_BYTES);
    hash.update(piece);
    await stream.write(piece);
    sending.sentBytes += PIECE_BYTES;
  }
  await stream.end();
  return hash.digest('hex');
}

async function standsStill(sending: Sending): Promise<void> {
  let before = -1;
  let sameLooks = 0;
  await until('the sender stands still', () => {
    sameLooks = sending.sentBytes === before ? sameLooks + 1 : 0;
    before = sending.sentBytes;
    return sameLooks === 5;
  });
}

/** Reads the whole stream. `aheadBytes` is the most that the sender was ahead while this reader paused. */
async function readSlowly(
  stream: CallStream,
  sending: Sending,
): Promise<{ sum: string; aheadBytes: number }> {
  const hash = createHash('md5');
  let readBytes = 0;
  let aheadBytes = 0;
  for (let message = await stream.read(); message; message = await stream.read()) {
    hash.update(message);
    readBytes += message.length;
    if (readBytes % FAST_BYTES >= SINGLE_MESSAGES * PIECE_BYTES) continue;
    await standsStill(sending);
    aheadBytes = Math.max(aheadBytes, sending.sentBytes - readBytes);
  }
  return { sum: hash.digest('hex'), aheadBytes };
}

test('many MB arrive complete both ways, however slowly they are read, and memory does not grow', async () => {
  const root = newRoot();
  const [near, far] = [await startNode(root), await startNode(root)];
  fullMesh([near, far]);
  await until('the link', () => near.up.length === 1);
  const call = await near.mesh.call(far.host, new AbortController().signal);
  await until('the call', () => far.calls.length === 1);
  const served = far.calls[0]!;
  const [there, back] = [{ sentBytes: 0 }, { sentBytes: 0 }];
  const [sentThere, sentBack, readThere, readBack] = await Promise.all([
    send(call, there),
    send(served, back),
    readSlowly(served, there),
    readSlowly(call, back),
  ]);
  expect(readThere.sum).toBe(sentThere);
  expect(readBack.sum).toBe(sentBack);
  expect(Math.max(readThere.aheadBytes, readBack.aheadBytes)).toBeLessThan(HELD_BYTES);
}, 600_000);

test('a call continues when another connection is used, and ends when its own is dead', async () => {
  const root = newRoot();
  const [a, b] = [await startNode(root), await startNode(root)];
  const wire = await cable(b.mesh.address.port);
  a.mesh.setLinks([{ ...b.target(), port: wire.port }]);
  await until('the link', () => a.up.length === 1);
  const call = await a.mesh.call(b.host, new AbortController().signal);
  await until('the call', () => b.calls.length === 1);

  const old = performance.now() + 1_100;
  await until('the link is old', () => performance.now() > old);
  await expect.poll(() => dialled(b.mesh, a.mesh.address.port)).toBe(a.host);
  await until('another takes over', () => a.up.length > 1);
  // Wait longer than a connection without calls would last.
  const later = performance.now() + 3_000;
  await until('the old connection is on its own', () => performance.now() > later);
  await call.write(bytesOf('still here'));
  expect(String(await b.calls[0]!.read())).toBe('still here');

  wire.freeze();
  await until('the dead connection is given up', () => call.closed.aborted);
  expect(a.down).toEqual([]);
  wire.cut();
});

test('small messages are not answered one by one with updates of their window', async () => {
  const root = newRoot();
  const [a, b] = await Promise.all([startNode(root), startNode(root)]);
  const wire = await cable(b.mesh.address.port);
  a.mesh.setLinks([{ ...b.target(), port: wire.port }]);
  await floodStands([a, b]);
  const arrives = async (count: number): Promise<void> => {
    a.mesh.send(b.host, bytesOf('small'));
    await until('the message', () => b.frames.length === count);
  };
  await arrives(1);
  const before = wire.bytesBack();
  for (let count = 2; count <= 50; count++) await arrives(count);
  // An update takes 30 bytes.
  expect(wire.bytesBack() - before).toBeLessThan(20 * 30);
  wire.cut();
});
