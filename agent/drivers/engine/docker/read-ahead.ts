/**
 * Reads a container's output at the pace of its reader, but buffers the rest in memory once the container
 * exits. While the output of an exited container is unread, Docker does not report the exit, and may drop the
 * last bytes.
 */
import { type Duplex, PassThrough, type Readable } from 'node:stream';
import { delay, settledWithin } from '../../../base/waiting.ts';

const LOOK_MS = 250;
/** more than Docker and the pipes behind it hold */
const REST_BYTES = 4 * 1024 * 1024;
/** Limit of the buffer. A slow engine looks like a container that is exiting, and may do so many times. */
const MAX_BYTES = 4 * REST_BYTES;

/** `isRunning` asks the engine, which does not answer while it handles the container's end. */
export function bufferContainerOutput(socket: Duplex, isRunning: () => Promise<boolean>): Readable {
  const output = new PassThrough();
  let allowed = 0;
  /** false if the container ended while the limit kept its output unread */
  let isWhole = Promise.resolve(true);
  socket.on('data', (chunk: Buffer) => {
    if (!output.write(chunk) && output.writableLength > allowed) socket.pause();
  });
  socket.on('end', async () => {
    if (await isWhole) output.end();
    else output.destroy(new Error('the output was read too slowly, so Docker may have dropped its end'));
  });
  socket.on('error', (error) => output.destroy(error));
  output.on('drain', () => socket.resume());
  output.on('close', () => socket.destroy());
  // The reader gets the error, unless it has left.
  output.on('error', () => undefined);

  async function watch(): Promise<void> {
    while (socket.readable) {
      await delay(LOOK_MS);
      if (!socket.isPaused()) continue;
      const answer = isRunning().catch(() => false);
      const goesOn = (await settledWithin(answer, LOOK_MS)) && (await answer);
      allowed = goesOn ? 0 : Math.min(output.writableLength + REST_BYTES, MAX_BYTES);
      if (output.writableLength < allowed) socket.resume();
      else isWhole = answer;
    }
  }

  void watch();
  return output;
}
