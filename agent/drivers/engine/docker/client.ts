/** Sends requests to a Docker engine by dockerode. The caller can abort each request. */
import { IncomingMessage, Agent as PlainAgent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { isIPv6 } from 'node:net';
import type { Duplex, Readable } from 'node:stream';
import { inspect } from 'node:util';
import Docker from 'dockerode';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import { readDockerCerts } from './tls.ts';

/** A call of one of dockerode's methods. */
type Method = (docker: Docker) => Promise<unknown>;

/** A raw API request, for calls that no method of dockerode makes in the form that we need. */
export interface EngineRequest {
  /** GET by default */
  method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  path: string;
  query?: Record<string, string | undefined>;
  /** sent as JSON */
  body?: object;
  /** sent as it is, instead of `body` */
  tar?: Readable;
  /**
   * use a new connection: an engine that is shutting down answers on old connections but accepts no new
   * connections
   */
  isFresh?: boolean;
  /** login for the registry that the engine will ask */
  login?: object | null;
}

export type EngineCall = Method | EngineRequest;

/**
 * Options for a method that creates something. dockerode would otherwise repeat the whole body, passwords
 * included, in the URL.
 */
export const dockerodeOptions = <Body extends object>(body: Body, query: EngineRequest['query'] = {}): Body =>
  ({ _body: body, _query: defined(query) }) as Body;

/** `socketPath`, or `host` and `port` */
export interface DockerAddress {
  socketPath?: string;
  host?: string;
  port?: number;
  /** folder with ca.pem, cert.pem and key.pem; absent: no TLS */
  certificates?: string;
}

export class EngineRefused extends Error {
  readonly status: number;

  constructor(message: string, status: number) {
    super(message);
    this.status = status;
  }
}

export interface DockerClient {
  /**
   * Returns the result of a dockerode method, or the body of a plain request: parsed JSON, text, or null if
   * it is empty.
   */
  ask(call: EngineCall, signal: AbortSignal): Promise<unknown>;
  /** The answer as a stream. */
  stream(call: EngineCall, signal: AbortSignal): Promise<IncomingMessage>;
  /**
   * For commands in containers: afterwards the connection carries the command's input and output instead of
   * HTTP.
   */
  hijack(call: EngineCall, signal: AbortSignal): Promise<Duplex>;
  /** Closes all connections except hijacked connections, which their users close. */
  close(): void;
}

type Modem = Docker['modem'];
export type ModemRequest = Parameters<Modem['dial']>[0];

export function openDockerClient(endpoint: DockerAddress): DockerClient {
  const Agent = endpoint.certificates === undefined ? PlainAgent : TlsAgent;
  const agents = [new Agent({ keepAlive: true, keepAliveMsecs: 15_000 }), new Agent()] as const;
  const [kept, single] = [modemOf(endpoint, agents[0]), modemOf(endpoint, agents[1])];
  /**
   * version of the API for our calls; read again after each failed call, since the engine may have been
   * replaced
   */
  let version: string | undefined;

  async function dial(modem: Modem, dialled: ModemRequest, signal: AbortSignal): Promise<IncomingMessage> {
    if (dialled.path === PING) return send(modem, dialled, signal);
    try {
      version ??= await askVersion(signal);
      return await send(modem, { ...dialled, path: version + dialled.path }, signal);
    } catch (error) {
      if (!(error instanceof EngineRefused) || error.status === 400) version = undefined;
      throw error;
    }
  }

  async function askVersion(signal: AbortSignal): Promise<string> {
    const answer = await send(kept, { path: PING, method: 'GET' }, signal).catch(onlyIfRefused);
    return answer ? spokenVersion(answer.resume().headers['api-version']) : '';
  }

  /**
   * Every answer is taken as a stream and then given to `read`, since the modem never notices a body that
   * breaks off.
   */
  function run<T>(
    call: EngineCall,
    signal: AbortSignal,
    read: (answer: IncomingMessage) => T,
    hijack = false,
  ) {
    const modem = typeof call !== 'function' && call.isFresh ? single : kept;
    const answer = (dialled: ModemRequest) => dial(modem, { ...dialled, hijack }, signal).then(read);
    return (typeof call === 'function' ? call(createDockerode(answer)) : answer(dialledOf(call))) as Promise<
      Awaited<T>
    >;
  }

  return {
    ask: (call, signal) => run(call, signal, async (answer) => parsed(await textOf(answer))),
    stream: (call, signal) => run(call, signal, (answer) => answer),
    hijack: (call, signal) => run(call, signal, upgraded, true),
    close() {
      for (const agent of agents) agent.destroy();
    },
  };
}

/** Returns a dockerode whose requests go to `answer`. */
export function createDockerode(answer: (dialled: ModemRequest) => Promise<unknown>): Docker {
  const dial = (dialled: ModemRequest, done: (error: unknown, data?: unknown) => void): void =>
    void answer(dialled).then((data) => done(null, data), done);
  return new Docker({ modem: { dial } } as Docker.DockerOptions);
}

/**
 * Sets every option explicitly, so that variables such as DOCKER_HOST cannot redirect the agent to another
 * engine.
 */
function modemOf({ socketPath, host, port, certificates }: DockerAddress, agent: PlainAgent): Modem {
  const protocol = certificates === undefined ? 'http' : 'https';
  const { ca, cert, key } = certificates === undefined ? {} : readDockerCerts(certificates);
  const at = host && `${protocol}://${isIPv6(host) ? `[${host}]` : host}`;
  const settings = {
    socketPath,
    host: at,
    port,
    protocol,
    ca,
    cert,
    key,
    agent,
    timeout: undefined,
  } as const;
  const { modem } = new Docker(settings);
  // The modem would follow a redirect to another address than the engine's.
  // It also formats each request for its debug log, even when that is off.
  const added = { maxRedirects: 0, [inspect.custom]: () => 'a request' };
  const { buildRequest } = Object(modem);
  return Object.assign(modem, {
    buildRequest: (options: object, ...rest: unknown[]) =>
      buildRequest.call(modem, { ...options, ...added }, ...rest),
  });
}

const dialledOf = ({ method = 'GET', path, query, body, tar, login }: EngineRequest): ModemRequest => ({
  method,
  path: query ? `${path}?` : path,
  options: dockerodeOptions(body ?? {}, query),
  file: tar,
  authconfig: (login ?? undefined) as ModemRequest['authconfig'],
});

const defined = (query: object): object =>
  Object.fromEntries(Object.entries(query).filter(([, value]) => value !== undefined));

const SUCCESS = { 200: true, 201: true, 202: true, 204: true } as const;

const send = (modem: Modem, dialled: ModemRequest, abortSignal: AbortSignal): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const options = dialled.options && defined(dialled.options);
    // An empty login would still be sent.
    const authconfig = Object.keys(dialled.authconfig ?? {}).length > 0 ? dialled.authconfig : undefined;
    const whole = {
      ...dialled,
      options,
      authconfig,
      abortSignal,
      isStream: true,
      statusCodes: SUCCESS,
    } as ModemRequest;
    modem.dial(whole, (error, answer) =>
      error ? reject(refusalIn(error)) : resolve(answer as IncomingMessage),
    );
  });

/**
 * Converts the modem's error to `EngineRefused`, without the status that the modem puts before the engine's
 * message.
 */
function refusalIn(error: Error & { statusCode?: number }): Error {
  const words = error.message.replace(/^\(HTTP code \d+\) unexpected - /, '').trim();
  return error.statusCode === undefined ? error : new EngineRefused(words, error.statusCode);
}

function upgraded(answer: IncomingMessage | Duplex): Duplex {
  if (!(answer instanceof IncomingMessage)) return answer;
  answer.destroy();
  throw new Error('the engine did not open the connection');
}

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

export const parseApiMinor = (version: unknown): number => Number(/^1\.(\d+)$/.exec(String(version))?.[1]);

/**
 * Returns the API version for our calls, such as `/v1.47`: the engine's version or the newest tested version,
 * whichever is lower. Throws one line if the engine is too old.
 */
function spokenVersion(told: string | string[] | undefined): string {
  const minor = parseApiMinor(told);
  // Other programs that speak Docker's API may not report a version.
  if (Number.isNaN(minor)) return '';
  if (minor >= OLDEST) return `/v1.${Math.min(minor, NEWEST)}`;
  throw new Error(
    `this Docker is too old (API 1.${minor}): shoal needs Docker 20.10 or newer (API 1.${OLDEST})`,
  );
}

function onlyIfRefused(error: unknown): null {
  if (error instanceof EngineRefused) return null;
  throw error;
}

const parsed = (answer: string): unknown => tryOr(answer || null, () => JSON.parse(answer));
