/** Sends one HTTP request and reads the beginning of its answer. */
import { once } from 'node:events';
import http, { type IncomingHttpHeaders } from 'node:http';
import https, { type RequestOptions } from 'node:https';

const MAX_LETTERS = 4_000;

export interface HttpAnswer {
  status: number;
  headers: IncomingHttpHeaders;
  text: string;
}

/** Throws if there is no answer within `ms`. */
export async function askHttp(options: RequestOptions, ms: number, body?: string): Promise<HttpAnswer> {
  const { request } = options.protocol === 'https:' ? https : http;
  const asked = request({ ...options, agent: false, signal: AbortSignal.timeout(ms) }).end(body);
  // An error after the answer has begun ends the reading below as well.
  asked.on('error', () => undefined);
  const [answer] = await once(asked, 'response');
  let text = '';
  for await (const part of answer.setEncoding('utf8')) {
    text += part;
    if (text.length > MAX_LETTERS) break;
  }
  return { status: answer.statusCode, headers: answer.headers, text };
}
