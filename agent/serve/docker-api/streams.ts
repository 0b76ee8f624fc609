/** Writes answers that may last for ever, as fast as the client reads. */
import { openResponseStream, type ResponseStream } from '../requests/lines.ts';
import type { DockerRequest } from './handler.ts';

/** Sends the headers at once, since clients wait for them. */
export function openDockerStream(
  request: DockerRequest,
  contentType: string,
): ResponseStream<string | Uint8Array> {
  request.countAsStream();
  return openResponseStream(request.response, contentType);
}

/** The content type of a container's output. Output of a terminal has no frames. */
export const outputContentType = ({ version }: DockerRequest, hasTerminal: boolean): string =>
  `application/vnd.docker.${hasTerminal || version < 42 ? 'raw' : 'multiplexed'}-stream`;

/** The docker command prints a frame of the kind `error` and exits with 1. */
const KINDS = { stdout: 1, stderr: 2, error: 3 };

export function dockerStreamFrame(kind: keyof typeof KINDS, text: string): Buffer {
  const frame = Buffer.concat([Buffer.alloc(8), Buffer.from(text)]);
  frame.writeUInt8(KINDS[kind], 0);
  frame.writeUInt32BE(frame.length - 8, 4);
  return frame;
}
