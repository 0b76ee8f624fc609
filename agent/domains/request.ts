/** Sends one HTTP request and reads the beginning of its answer. */
import { once } from 'node:events';
import { type RequestOptions, request } from 'node:http';

const MOST_LETTERS = 4_000;

/** Throws if there is no answer within `ms`. */
export async function askHttp(
  options: RequestOptions,
  ms: number,
  body?: string,
): Promise<{ status: number; text: string }> {
  const asked = request({ ...options, agent: false, signal: AbortSignal.timeout(ms) }).end(body);
  // An error after the answer has begun ends the reading below as well.
  asked.on('error', () => undefined);
  const [answer] = await once(asked, 'response');
  let text = '';
  for await (const part of answer.setEncoding('utf8')) {
    text += part;
    if (text.length > MOST_LETTERS) break;
  }
  return { status: answer.statusCode, text };
}
