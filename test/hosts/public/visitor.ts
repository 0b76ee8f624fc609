// Visitors of domains. Each connects to the address of one host, and checks its certificate.
import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https, { type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { TLSSocket } from 'node:tls';
import { HEAL_MS, messageOf } from '../run.ts';

type Options = RequestOptions & { body?: string | Buffer };

function send(address: string, url: string, { body, headers, ...options }: Options): http.ClientRequest {
  const { protocol, host } = new URL(url);
  const all = {
    agent: false,
    signal: AbortSignal.timeout(HEAL_MS),
    ...options,
    headers: { host, ...headers },
  };
  const method = body === undefined ? 'GET' : 'POST';
  const asked = (protocol === 'https:' ? https : http).request(url, { ...all, method, hostname: address });
  return asked.on('error', () => undefined).end(body);
}

/** Returns the answer as soon as it begins. */
export const open = async (address: string, url: string, options: Options): Promise<IncomingMessage> =>
  (await once(send(address, url, options), 'response'))[0];

export async function visit(address: string, url: string, options: Options = {}) {
  const answer = await open(address, url, options);
  const { socket, statusCode: status, headers } = answer;
  const serial = socket instanceof TLSSocket ? socket.getPeerX509Certificate()?.serialNumber : undefined;
  return { status, headers, serial, text: await text(answer) };
}

/** Opens a WebSocket. `echo` sends a short text, and returns the answer. */
export async function openWebSocket(address: string, url: string, options: Options) {
  const key = { 'sec-websocket-key': btoa('sixteen letters.'), 'sec-websocket-version': '13' };
  const headers = { ...options.headers, connection: 'Upgrade', upgrade: 'websocket', ...key };
  const [, socket] = await once(send(address, url, { ...options, headers, signal: undefined }), 'upgrade');
  const frames = socket.on('error', () => undefined)[Symbol.asyncIterator]();
  return {
    async echo(words: string): Promise<string> {
      socket.write(Buffer.from([0x81, 0x80 + words.length, 0, 0, 0, 0, ...Buffer.from(words)]));
      return String((await frames.next()).value?.subarray(2));
    },
    close: (): void => socket.destroy(),
  };
}

/**
 * Keeps posting to each address. No proxy may repeat a POST, so each one that a task drops shows as failed.
 * With `page` the visitors fetch that text instead, and check it: Caddy 2.6 ends a stream that broke off like
 * a whole one.
 */
export function startVisitors(
  addresses: readonly string[],
  url: string,
  { pauseMs = 10, keepAlive = true, ca = '', page = '' },
) {
  const agent = new (url.startsWith('https') ? https : http).Agent({ keepAlive });
  const seen = { asked: 0, failed: [] as string[] };
  let isOver = false;
  const keepAsking = async (address: string): Promise<void> => {
    for (; !isOver; await pause(pauseMs)) {
      const sent = new Date();
      const outcome = await visit(address, url, { agent, ca, body: page === '' ? 'order' : undefined }).then(
        ({ status, text }) => (text.includes(page) ? status : `${status}, without the whole page`),
        messageOf,
      );
      seen.asked += 1;
      if (outcome !== 200)
        seen.failed.push(`${address} at ${sent.toISOString()}, after ${Date.now() - +sent} ms: ${outcome}`);
    }
  };
  const ended = Promise.all(addresses.map(keepAsking));
  return {
    seen,
    async stop(): Promise<typeof seen> {
      isOver = true;
      await ended;
      agent.destroy();
      return seen;
    },
  };
}
