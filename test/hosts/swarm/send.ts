// Sends one request of Docker's API to a socket.
import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';

export interface Answer<T> {
  status: number;
  /** parsed if its type is exactly that of JSON, else text */
  body: T;
}

/** `line`: such as `GET /nodes`. */
export async function send<T = unknown>(
  socketPath: string,
  line: string,
  body?: unknown,
): Promise<Answer<T>> {
  const [method, path = ''] = line.split(' ');
  const asked = request({ socketPath, method, path: encodeURI(path), agent: false });
  const [answer] = await once(asked.end(JSON.stringify(body)), 'response');
  const words = await text(answer);
  return {
    status: answer.statusCode,
    body: answer.headers['content-type'] === 'application/json' ? JSON.parse(words) : words,
  };
}
