/** Longer lines come in pieces, so that output without newlines cannot fill the memory. */
export const MAX_LOG_LINE_BYTES = 64 * 1024;
const NEWLINE = 10;

export interface LinePiece {
  line: string;
  /** the line goes on in the next piece of its stream */
  isPartial?: true;
}

/**
 * Splits a byte stream into lines. No character is cut, neither between two chunks nor between two pieces.
 */
export interface LineSplitter {
  push(chunk: Buffer): LinePiece[];
  /** bytes after the last newline, kept for the next chunk */
  pendingBytes(): number;
  /** the unfinished last line, if any */
  end(): LinePiece[];
}

export function lineSplitter(longestBytes = MAX_LOG_LINE_BYTES): LineSplitter {
  let rest: Buffer = Buffer.alloc(0);

  function push(chunk: Buffer): LinePiece[] {
    const pieces: LinePiece[] = [];
    rest = rest.length > 0 ? Buffer.concat([rest, chunk]) : chunk;
    for (;;) {
      const at = rest.indexOf(NEWLINE);
      const isPartial = (at < 0 ? rest.length : at) > longestBytes;
      if (at < 0 && !isPartial) return pieces;
      const end = isPartial ? startOfCharacter(rest, longestBytes) : at;
      pieces.push({ line: rest.toString('utf8', 0, end), ...(isPartial && { isPartial }) });
      rest = rest.subarray(isPartial ? end : end + 1);
    }
  }

  function end(): LinePiece[] {
    const last = rest;
    rest = Buffer.alloc(0);
    return last.length > 0 ? [{ line: last.toString() }] : [];
  }

  return { push, pendingBytes: () => rest.length, end };
}

/** A UTF-8 character has up to three bytes of the form 10xxxxxx after its first one. */
const startOfCharacter = (bytes: Buffer, at: number): number =>
  [at, at - 1, at - 2, at - 3].find((start) => bytes.readUInt8(start) >> 6 !== 0b10) ?? at;
