/** Reads Docker's multiplexed streams: the output of containers and of commands in them. */
import { oneLine } from '../../../base/system/error-text.ts';
import type { ExecOutput } from '../exec.ts';
import { MAX_LOG_LINE_BYTES } from '../lines.ts';
import { DockerFailed } from './connection.ts';

const HEADER_BYTES = 8;
const STDERR = 2;
/** an error of the engine itself, not output of the container */
const ENGINE_ERROR = 3;

type Frame = Pick<ExecOutput, 'stream'> & { bytes: Buffer };

/**
 * Splits a stream into frames: one byte for the stream, three zero bytes, four for the length, then the
 * output. Rejects with one line if the engine reports an error of its own, or if the answer ends within a
 * frame. The log of a container with a terminal has no frames: there each line counts as a frame.
 */
export async function* demuxStream(stream: AsyncIterable<Buffer>): AsyncIterable<Frame> {
  let data: Buffer = Buffer.alloc(0);
  let isFramed = true;
  for await (const chunk of stream) {
    data = data.length > 0 ? Buffer.concat([data, chunk]) : chunk;
    isFramed &&= (data[0] ?? 0) <= ENGINE_ERROR;
    for (let end = endOfFirst(data, isFramed); end > 0; end = endOfFirst(data, isFramed)) {
      yield isFramed ? frameIn(data.subarray(0, end)) : terminalFrame(data.subarray(0, end));
      data = data.subarray(end);
    }
  }
  if (data.length === 0) return;
  if (isFramed) throw new DockerFailed(STREAM_CUT_ERROR);
  yield { stream: 'stdout', bytes: data };
}

/** End of the first frame in `data`; 0 if it has not arrived completely. */
function endOfFirst(data: Buffer, isFramed: boolean): number {
  if (!isFramed) return endOfUnframed(data);
  if (data.length < HEADER_BYTES) return 0;
  const end = HEADER_BYTES + data.readUInt32BE(4);
  return data.length < end ? 0 : end;
}

/** Docker stores a longer line in pieces of this size. */
const PIECE_BYTES = 16 * 1024;

/**
 * Each piece of a long line begins with the time of the first piece, and only this time shows where a piece
 * ends.
 */
function endOfUnframed(data: Buffer): number {
  const end = data.indexOf('\n') + 1;
  const line = end > 0 ? data.subarray(0, end) : data;
  if (line.length <= PIECE_BYTES) return end;
  const [stamp] = /^\d{4}-\S+ /.exec(line.toString('latin1', 0, 40)) ?? [];
  const next = stamp ? line.indexOf(stamp, PIECE_BYTES) : -1;
  return next > 0 ? next : end || (data.length > MAX_LOG_LINE_BYTES ? data.length : 0);
}

/** A terminal adds a carriage return to each newline, which the container did not write. */
function terminalFrame(bytes: Buffer): Frame {
  const hasReturn = bytes.toString('latin1', bytes.length - 2) === '\r\n';
  return {
    stream: 'stdout',
    bytes: hasReturn ? Buffer.concat([bytes.subarray(0, -2), bytes.subarray(-1)]) : bytes,
  };
}

function frameIn(frame: Buffer): Frame {
  const bytes = frame.subarray(HEADER_BYTES);
  if (frame[0] === ENGINE_ERROR) throw new DockerFailed(`the engine reports: ${oneLine(bytes.toString())}`);
  return { stream: frame[0] === STDERR ? 'stderr' : 'stdout', bytes };
}

export const STREAM_CUT_ERROR = "the engine's response was interrupted";
