/** Joins the pieces in which engines and other hosts deliver long log lines. */
import type { EngineLogLine } from '../../drivers/engine/engine.ts';

/**
 * A longer line stays in pieces of about this size. Otherwise output without newlines would fill the memory.
 */
const MAX_CHARACTERS = 4 * 1024 * 1024;

/** If the log breaks off within a line, that line is left out, so that the next read gets it whole. */
export async function* joinLogPieces(
  pieces: AsyncIterable<EngineLogLine>,
  longest = MAX_CHARACTERS,
): AsyncGenerator<EngineLogLine> {
  const begun = new Map<EngineLogLine['stream'], string>();
  for await (const piece of pieces) {
    const line = (begun.get(piece.stream) ?? '') + piece.line;
    begun.delete(piece.stream);
    if (piece.isPartial && line.length < longest) begun.set(piece.stream, line);
    else yield { ...piece, line };
  }
}
