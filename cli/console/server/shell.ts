/** Connects a tab to a command in a task. */
import { addAbortSignal, type Duplex, type Readable } from 'node:stream';
import { EXEC_FRAME, execFrameReader, readExitFrame } from '../../../protocol/base/formats/exec-frames.ts';

/** The tab's side of one request. */
export interface Channel {
  /** Resolves when the tab can take more. */
  line(value: unknown): Promise<void> | undefined;
  /** frames for a shell, which wait here until it has started */
  input: Readable;
  /** aborts when the request has ended, or the tab has closed it */
  closed: AbortSignal;
}

/** Returns the command's exit code. */
export async function relayShell(connection: Duplex, channel: Channel, over: AbortSignal): Promise<number> {
  // The loop below reports a broken connection; an unhandled event would end the process.
  connection.on('error', () => {});
  channel.input.pipe(addAbortSignal(over, connection));
  const read = execFrameReader();
  for await (const chunk of connection) {
    for (const frame of read(chunk)) {
      if (frame.type === EXEC_FRAME.exit) return readExitFrame(frame);
      if (frame.type === EXEC_FRAME.error) throw new Error(Buffer.from(frame.payload).toString());
      await channel.line(Buffer.from(frame.payload).toString('base64'));
    }
  }
  throw new Error('the agent closed the connection before the command exited; it may still be running');
}
