/**
 * Calls the Docker API of the bed's engines directly, so that no figure includes the start of a command line.
 */
import { type IncomingMessage, request } from 'node:http';
import { z } from 'zod';
import type { Host } from '../hosts/bed.ts';

const ANSWER_MS = 60_000;

/** Returns the parsed answer, or throws the engine's error. */
export async function ask(
  host: Host,
  method: string,
  path: string,
  body?: unknown,
  timeoutMs = ANSWER_MS,
): Promise<unknown> {
  const answer = await open(host, method, path, body, timeoutMs);
  const text = await textOf(answer);
  if ((answer.statusCode ?? 500) < 400) return text === '' ? null : JSON.parse(text);
  throw new Error(`${host.name}'s engine: ${method} ${path}: ${answer.statusCode} ${text.trim()}`);
}

function open(
  host: Host,
  method: string,
  path: string,
  body: unknown,
  timeoutMs: number,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/json' };
    const options = { socketPath: host.dockerSocket, method, path, headers, agent: false };
    const asked = request({ ...options, timeout: timeoutMs }, resolve);
    asked.on('timeout', () => asked.destroy(new Error(`${host.name}: no answer to ${path}`)));
    asked.on('error', reject);
    asked.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

async function textOf(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of answer) chunks.push(chunk);
  return String(Buffer.concat(chunks));
}

export interface Starts {
  /** Resolves with the time (by `performance.now`) of the nth start since `watchStarts`. */
  nth(n: number, timeoutMs: number): Promise<number>;
  stop(): void;
}

/** Counts containers that start on any of the hosts from now on. */
export async function watchStarts(hosts: readonly Host[]): Promise<Starts> {
  const times: number[] = [];
  let look = (): void => undefined;
  const filters = encodeURIComponent(JSON.stringify({ type: ['container'], event: ['start'] }));
  const streams = await Promise.all(
    hosts.map((host) => open(host, 'GET', `/events?filters=${filters}`, undefined, 0)),
  );
  for (const stream of streams) {
    stream.on('error', () => undefined);
    stream.on('data', (chunk: Buffer) => {
      // Events come one a line, but a chunk may end in the middle of a line.
      for (const byte of chunk) if (byte === 10) times.push(performance.now());
      look();
    });
  }
  return {
    nth: (n, timeoutMs) =>
      new Promise((resolve, reject) => {
        const late = (): void => reject(new Error(`${times.length} of ${n} started in ${timeoutMs} ms`));
        const timer = setTimeout(late, timeoutMs);
        look = () => {
          const time = times[n - 1];
          if (time === undefined) return;
          clearTimeout(timer);
          resolve(time);
        };
        look();
      }),
    stop: () => {
      for (const stream of streams) stream.destroy();
    },
  };
}

const listed = z.array(
  z.object({
    Id: z.string(),
    Labels: z.record(z.string(), z.string()),
    NetworkSettings: z.object({ Networks: z.record(z.string(), z.object({ IPAddress: z.string() })) }),
  }),
);

/** Running containers of one host. */
export const runningOn = async (host: Host): Promise<z.infer<typeof listed>> =>
  listed.parse(await ask(host, 'GET', '/containers/json'));

export async function countRunning(hosts: readonly Host[]): Promise<number> {
  const lists = await Promise.all(hosts.map(runningOn));
  return lists.flat().length;
}

export interface EngineEvent {
  action: string;
  /** by `Date.now` */
  at: number;
}

/** Events of the containers of one host, from a moment (by `Date.now`) until now. */
export async function eventsSince(host: Host, since: number): Promise<EngineEvent[]> {
  const filters = encodeURIComponent(JSON.stringify({ type: ['container'] }));
  const [from, to] = [since, Date.now()].map((ms) => (ms / 1000).toFixed(3));
  const answer = await open(
    host,
    'GET',
    `/events?since=${from}&until=${to}&filters=${filters}`,
    undefined,
    ANSWER_MS,
  );
  const lines = (await textOf(answer)).split('\n').filter((line) => line !== '');
  return lines
    .map((line) => JSON.parse(line))
    .map(({ Action, timeNano }) => ({ action: Action, at: timeNano / 1e6 }));
}
