/**
 * The call `docker`: a connection to the engine of another host. The first message names the engine's API
 * version; all later messages are plain bytes.
 */
import { Duplex } from 'node:stream';
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import { integer, object, optional } from '../../../protocol/base/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import {
  dialWithoutDocker,
  EngineNotDocker,
  type EngineSocket,
  spliceSockets,
} from '../../drivers/engine/docker/dial.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { acceptCall, beginCall, type CalledHost, refuseCall } from './opening.ts';

const greeting = object({ version: integer(0, 1_000), oldest: optional(integer(0, 1_000)) });
const PIECE_BYTES = 64 * 1024;

export async function serveDockerProxy(
  { dial = dialWithoutDocker }: Engine,
  stream: CallStream,
): Promise<void> {
  let line: EngineSocket;
  try {
    line = await dial(stream.closed);
  } catch (error) {
    return refuseCall(
      stream,
      error instanceof EngineNotDocker ? 'NOT_FOUND' : 'UNREACHABLE',
      firstLineOf(error),
    );
  }
  await acceptCall(stream);
  await stream.write(encode({ version: line.version, ...(line.oldest && { oldest: line.oldest }) }));
  spliceSockets(socketOf(stream), line.socket);
}

/** Throws CallRefused, with the code NOT_FOUND if that host has no Docker. */
export async function dialRemoteDocker(stream: CallStream, peer: CalledHost): Promise<EngineSocket> {
  await beginCall(stream, 'docker', {}, peer);
  const versions = greeting(decode((await stream.read()) ?? new Uint8Array()), 'greeting');
  return { socket: socketOf(stream), ...versions };
}

function socketOf(stream: CallStream): Duplex {
  async function send(bytes: Buffer): Promise<void> {
    for (let at = 0; at < bytes.length; at += PIECE_BYTES)
      await stream.write(bytes.subarray(at, at + PIECE_BYTES));
  }
  const socket: Duplex = new Duplex({
    read: () =>
      void stream
        .read()
        .then((bytes) => socket.push(bytes ?? null))
        .catch((error) => socket.destroy(error)),
    write: (bytes, _encoding, done) => void send(bytes).then(() => done(), done),
    final: (done) => void stream.end().then(() => done()),
    destroy(error, done) {
      // Do not abort after a regular end: the last bytes may still be in transit.
      if (!socket.readableEnded || !socket.writableFinished) stream.abort('the connection was closed');
      done(error);
    },
  });
  return socket.on('error', () => undefined);
}
