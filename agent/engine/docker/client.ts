/** Sends requests to a Docker engine. The caller can abort each request. */
import { Agent, type ClientRequest, type IncomingMessage, request } from 'node:http';
import type { Duplex, Readable } from 'node:stream';

export interface EngineRequest {
  /** GET by default */
  method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  path: string;
  query?: Record<string, string | undefined>;
  /** sent as JSON */
  body?: object;
  /** sent as it is, instead of `body` */
  tar?: Readable;
  /** use a new connection: an engine that is shutting down answers on old connections but accepts no new connections */
  isFresh?: boolean;
  /** login for the registry that the engine will ask */
  login?: object | null;
}

/** `socketPath`, or `host` and `port` */
export interface Endpoint {
  socketPath?: string;
  host?: string;
  port?: number;
}

/** The engine refused a request. */
export class Refused extends Error {
  readonly status: number;

  constructor(message: string, status: number) {
    super(message);
    this.status = status;
  }
}

/**
 * Receives each request as it is sent, and may abort it with `destroy`. That takes less CPU time than an abort
 * signal.
 */
export type OnSent = (sent: ClientRequest) => void;

export interface Client {
  /** The parsed answer if it is JSON, else its text; null if it is empty. */
  ask(request: EngineRequest, onSent: OnSent): Promise<unknown>;
  /** The answer as a stream. */
  stream(request: EngineRequest, onSent: OnSent): Promise<IncomingMessage>;
  /** For commands in containers: afterwards the connection carries the command's input and output instead of HTTP. */
  hijack(request: EngineRequest, onSent: OnSent): Promise<Duplex>;
  /** Closes all connections except hijacked connections, which their users close. */
  close(): void;
}

export function openClient({ socketPath, host, port }: Endpoint): Client {
  const kept = new Agent({ keepAlive: true, keepAliveMsecs: 15_000 });
  const single = new Agent();
  /** version of the API for our calls; read again after each failed call, since the engine may have been replaced */
  let version: string | undefined;

  async function dial(request: EngineRequest, onSent: OnSent, headers = {}): Promise<Answer> {
    if (request.path === PING) return send(request, onSent, headers);
    try {
      version ??= await askVersion(onSent);
      return await send({ ...request, path: version + request.path }, onSent, headers);
    } catch (error) {
      if (!(error instanceof Refused) || error.status === 400) version = undefined;
      throw error;
    }
  }

  async function askVersion(onSent: OnSent): Promise<string> {
    const answer = await send({ path: PING }, onSent, {}).catch(onlyIfRefused);
    return answer ? spokenVersion(answer.response.resume().headers['api-version']) : '';
  }

  async function send(engineRequest: EngineRequest, onSent: OnSent, more: object): Promise<Answer> {
    const { method = 'GET', body, tar, isFresh, login } = engineRequest;
    const json = body && JSON.stringify(body);
    const headers = {
      ...(json && { 'Content-Type': 'application/json' }),
      ...(tar && { 'Content-Type': 'application/tar' }),
      ...(login && { 'X-Registry-Auth': encodeLogin(login) }),
      ...more,
    };
    const agent = isFresh ? single : kept;
    const sent = request({ socketPath, host, port, agent, method, path: pathOf(engineRequest), headers });
    if (tar) tar.on('error', (error) => sent.destroy(error)).pipe(sent);
    else sent.end(json);
    onSent(sent);
    const answer = await answerTo(sent);
    const status = answer.response.statusCode ?? 0;
    if (status >= 300) throw new Refused(wordsIn(await textOf(answer.response)), status);
    return answer;
  }

  return {
    ask: async (request, onSent) => parsed(await textOf((await dial(request, onSent)).response)),
    stream: async (request, onSent) => (await dial(request, onSent)).response,
    async hijack(request, onSent) {
      const { response, upgraded } = await dial(request, onSent, { Connection: 'Upgrade', Upgrade: 'tcp' });
      if (upgraded) return upgraded;
      response.destroy();
      throw new Error('the engine did not open the connection');
    },
    close() {
      kept.destroy();
      single.destroy();
    },
  };
}

interface Answer {
  response: IncomingMessage;
  /** the connection, if it carries no HTTP from now on */
  upgraded?: Duplex;
}

const answerTo = (sent: ClientRequest): Promise<Answer> =>
  new Promise((resolve, reject) => {
    sent.on('error', reject);
    sent.on('response', (response) => resolve({ response }));
    sent.on('upgrade', (response, upgraded, head) => {
      if (head.length > 0) upgraded.unshift(head);
      resolve({ response, upgraded });
    });
  });

const textOf = (response: IncomingMessage): Promise<string> =>
  new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    response.on('data', (chunk: Buffer) => chunks.push(chunk));
    response.on('end', () => resolve(Buffer.concat(chunks).toString()));
    response.on('error', reject);
  });

/** The only call without a version. Its answer contains the engine's version. */
const PING = '/_ping';

/** Minor versions of the API that shoal was tested with: those of Docker 20.10 and 28.5. */
const OLDEST = 41;
const NEWEST = 51;

/**
 * Returns the API version for our calls, such as `/v1.47`: the engine's version or the newest tested version,
 * whichever is lower. Throws one line if the engine is too old.
 */
function spokenVersion(told: string | string[] | undefined): string {
  const minor = Number(/^1\.(\d+)$/.exec(String(told))?.[1]);
  // Other programs that speak Docker's API may not report a version.
  if (Number.isNaN(minor)) return '';
  if (minor >= OLDEST) return `/v1.${Math.min(minor, NEWEST)}`;
  throw new Error(
    `this Docker is too old (API 1.${minor}): shoal needs Docker 20.10 or newer (API 1.${OLDEST})`,
  );
}

function onlyIfRefused(error: unknown): null {
  if (error instanceof Refused) return null;
  throw error;
}

function pathOf({ path, query = {} }: EngineRequest): string {
  const given = Object.entries(query).filter((pair): pair is [string, string] => pair[1] !== undefined);
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`;
}

/** Docker reads base64url with its padding, which Node's own `base64url` leaves out. */
const encodeLogin = (login: object): string =>
  Buffer.from(JSON.stringify(login)).toString('base64').replaceAll('+', '-').replaceAll('/', '_');

function parsed(answer: string): unknown {
  try {
    return JSON.parse(answer);
  } catch {
    return answer || null;
  }
}

/** Extracts the engine's error message from the body of a refusal. */
function wordsIn(body: string): string {
  const { message, error } = Object(parsed(body));
  return String(message || error || body).trim();
}
