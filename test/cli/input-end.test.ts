/** A command gets the end of its input only if the input was not cut off by Ctrl-C. */
import { Duplex, PassThrough, Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { pipeExec } from '../../cli/base/process/exec-session.ts';
import { EXEC_FRAME, execFrameReader } from '../../protocol/base/formats/exec-frames.ts';

it.each([
  [false, [EXEC_FRAME.input, EXEC_FRAME.endInput]],
  [true, [EXEC_FRAME.input]],
])('interrupted in the poll in which the input ends: %s', async (isInterrupted, expected) => {
  const read = execFrameReader();
  const sent: number[] = [];
  const connection = new Duplex({
    read() {},
    write(chunk, _encoding, done) {
      for (const { type } of read(chunk)) sent.push(type);
      if (sent.includes(EXEC_FRAME.endInput)) this.push(null);
      done();
    },
  });
  const stdin = Readable.from(['half a dump']);
  // Like a signal handler, this runs after the promise callbacks that follow the end of the input.
  if (isInterrupted) setImmediate(() => connection.destroy());
  const io = { stdin, stdout: new PassThrough(), stderr: new PassThrough(), env: {}, cwd: '/' };
  await expect(pipeExec(connection, io, { tty: false, input: true })).rejects.toThrow();
  expect(sent).toEqual(expected);
});
