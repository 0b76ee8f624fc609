/** Streams an answer with backpressure: a slow client slows the writers down, so nothing is buffered here. */
import type { ServerResponse } from 'node:http';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';

export interface ResponseStream<Piece> {
  write(piece: Piece): Promise<void>;
  /** aborts when the client is gone */
  readonly gone: AbortSignal;
  end(): void;
}

export type JsonLinesStream = ResponseStream<object>;

export function openJsonLines(response: ServerResponse): JsonLinesStream {
  const paced = openResponseStream(response, 'application/x-ndjson');
  return { ...paced, write: (line) => paced.write(`${JSON.stringify(line)}\n`) };
}

export function openResponseStream(
  response: ServerResponse,
  contentType: string,
): ResponseStream<string | Uint8Array> {
  response.writeHead(200, { 'content-type': contentType });
  response.flushHeaders();
  const gone = new AbortController();
  response.on('close', () => gone.abort());
  if (response.destroyed) gone.abort();
  let full: Promise<void> | null = null;
  return {
    gone: gone.signal,
    async write(piece) {
      if (gone.signal.aborted || response.writableEnded) return;
      if (!response.write(piece)) {
        full ??= waitForStreamDrain(response).finally(() => {
          full = null;
        });
      }
      await full;
    },
    end: () => void response.end(),
  };
}
