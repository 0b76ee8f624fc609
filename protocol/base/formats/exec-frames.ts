/**
 * Frames on an upgraded connection between the command line and its agent: one byte of type, four bytes of
 * length (big-endian), then the data. The end of the input has its own frame, so a closed connection always
 * means that the other side is gone.
 */

/**
 * `error`: one line (UTF-8) instead of an exit code; `exit`: 32 bits; `resize`: columns and rows, 16 bits
 * each.
 */
export const EXEC_FRAME = {
  input: 0,
  stdout: 1,
  stderr: 2,
  error: 3,
  exit: 4,
  resize: 5,
  endInput: 6,
} as const;

interface ExecFrame {
  type: number;
  payload: Uint8Array;
}

/** name of the protocol in the upgrade request */
export const EXEC_PROTOCOL = 'shoal-exec';

const HEADER_BYTES = 5;
/** longest accepted frame, which limits the reader's memory */
const MAX_BYTES = 1024 * 1024;

export const execFrameHeader = (type: number, { length }: Uint8Array): Uint8Array =>
  Uint8Array.of(type, length >>> 24, length >>> 16, length >>> 8, length);

export function execFrame(type: number, payload: Uint8Array = new Uint8Array(0)): Uint8Array {
  return joined([execFrameHeader(type, payload), payload]);
}

export function exitFrame(code: number): Uint8Array {
  const payload = new Uint8Array(4);
  new DataView(payload.buffer).setInt32(0, code);
  return execFrame(EXEC_FRAME.exit, payload);
}

export const readExitFrame = ({ payload }: ExecFrame): number =>
  payload.length === 4 ? new DataView(payload.buffer, payload.byteOffset).getInt32(0) : -1;

export function resizeFrame(columns: number, rows: number): Uint8Array {
  const payload = new Uint8Array(4);
  const view = new DataView(payload.buffer);
  view.setUint16(0, columns);
  view.setUint16(2, rows);
  return execFrame(EXEC_FRAME.resize, payload);
}

/** Reads the size in a `resize` frame; null if the frame is wrong. */
export function readResizeFrame({ payload }: ExecFrame): { columns: number; rows: number } | null {
  if (payload.length !== 4) return null;
  const view = new DataView(payload.buffer, payload.byteOffset);
  return { columns: view.getUint16(0), rows: view.getUint16(2) };
}

/**
 * Returns a function that splits incoming data into frames. It throws if a frame is too long for this
 * protocol.
 */
export function execFrameReader(): (chunk: Uint8Array) => ExecFrame[] {
  let pieces: Uint8Array[] = [];
  let missing = 0;
  return (chunk) => {
    pieces.push(chunk);
    missing -= chunk.length;
    // Join the pieces of a long frame only once.
    if (missing > 0) return [];
    const data = joined(pieces);
    const frames: ExecFrame[] = [];
    let at = 0;
    while (data.length - at >= HEADER_BYTES) {
      const length = new DataView(data.buffer, data.byteOffset + at).getUint32(1);
      if (length > MAX_BYTES)
        throw new Error(
          `a frame of ${length} bytes is too long: the other side does not speak ${EXEC_PROTOCOL}`,
        );
      const end = at + HEADER_BYTES + length;
      missing = end - data.length;
      if (missing > 0) break;
      frames.push({ type: data[at] ?? 0, payload: data.subarray(at + HEADER_BYTES, end) });
      at = end;
    }
    pieces = at < data.length ? [data.subarray(at)] : [];
    return frames;
  };
}

function joined(pieces: Uint8Array[]): Uint8Array {
  if (pieces.length === 1) return pieces[0]!;
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}
