// Sends one request of Docker's API to a socket.
import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import type { Readable } from 'node:stream';

export interface Answer<T> {
  status: number;
  headers: IncomingHttpHeaders;
  /** parsed if its type is exactly that of JSON, else text with one letter for each byte */
  body: T;
}

interface Streaming {
  /** asks for an upgrade, and is sent after it */
  input?: string | undefined;
  /** runs when the headers are here, which must not wait for the body */
  meanwhile?: (() => Promise<unknown>) | undefined;
}

/** `line`: such as `GET /nodes`. Of a stream of JSON it returns the first object. */
export async function send<T = unknown>(
  socketPath: string,
  line: string,
  body?: unknown,
  { input, meanwhile }: Streaming = {},
): Promise<Answer<T>> {
  const [method, path = ''] = line.split(' ');
  const upgrade = input !== undefined && { Connection: 'Upgrade', Upgrade: 'tcp' };
  const headers = { 'Content-Type': 'application/json', ...upgrade };
  const [answer, stream] = await new Promise<[IncomingMessage, Readable]>((resolve, reject) =>
    request({ socketPath, method, path: encodeURI(path), headers, agent: false })
      .on('error', reject)
      .on('response', (answer) => resolve([answer, answer]))
      .on('upgrade', (answer, socket, rest) => {
        socket.unshift(rest);
        // A terminal drops its last output when the input ends.
        if (Object(body).Tty) socket.write(input ?? '');
        else socket.end(input ?? '');
        resolve([answer, socket]);
      })
      .end(JSON.stringify(body)),
  );
  await meanwhile?.();
  const isJson = answer.headers['content-type'] === 'application/json';
  let words = '';
  for await (const piece of stream.setEncoding(isJson ? 'utf8' : 'latin1')) {
    words += piece;
    if (isJson && words.includes('\n')) break;
  }
  return {
    status: answer.statusCode ?? 0,
    headers: answer.headers,
    body: isJson ? JSON.parse(words.split('\n')[0] ?? '') : words,
  };
}
