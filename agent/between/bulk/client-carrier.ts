/**
 * The carrier (a child process) that moves the payload between a client's socket and another host. Its agent
 * writes all other frames to the same socket.
 */
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { EXEC_FRAME, execFrame, execFrameReader } from '../../../protocol/base/formats/exec-frames.ts';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';
import { runAsBulkChild } from './child.ts';
import { bulkLinkMethods, endPayload, receivePayload, sendPayloadChunk } from './payload.ts';
import { CLIENT_SOCKET_FD } from './process.ts';

const GONE = 'the caller is gone';

const openClient = (readable: boolean): Socket =>
  new Socket({ fd: CLIENT_SOCKET_FD, readable, writable: !readable, allowHalfOpen: true }).on(
    'error',
    () => undefined,
  );

/** Returns or throws only when its last frame is written, since the agent's frames follow. */
async function toClient(link: Duplex): Promise<void> {
  const client = openClient(false);
  try {
    for await (const bytes of receivePayload(link)) {
      if (client.destroyed) throw new Error(GONE);
      if (!client.write(execFrame(EXEC_FRAME.stdout, bytes))) await waitForStreamDrain(client);
    }
  } finally {
    await new Promise((resolve) => client.write('', resolve));
  }
}

/** Returns at the end of the client's input. `early`: the bytes that the agent has read already. */
async function fromClient(link: Duplex, early: Uint8Array): Promise<void> {
  const read = execFrameReader();
  async function* chunks(): AsyncIterable<Uint8Array> {
    yield early;
    yield* openClient(true);
  }
  for await (const chunk of chunks())
    for (const { type, payload } of read(chunk)) {
      if (type === EXEC_FRAME.endInput) return;
      if (type === EXEC_FRAME.input && payload.length > 0) await sendPayloadChunk(link, payload);
    }
  throw new Error(GONE);
}

const methodsOf = (link: Duplex) => ({
  ...bulkLinkMethods(link),
  toClient: () => toClient(link),
  fromClient: (early: Uint8Array) => fromClient(link, early),
  endPayload: () => endPayload(link),
});
export type ClientCarrierMethods = ReturnType<typeof methodsOf>;

runAsBulkChild(methodsOf);
