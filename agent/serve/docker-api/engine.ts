/**
 * Passes requests to an engine, and asks it questions. The version is the client's, or the nearest that the
 * engine takes.
 */
import {
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request as send,
} from 'node:http';
import { pipeline } from 'node:stream/promises';
import { errorText, oneLine } from '../../base/system/error-text.ts';
import { getField } from '../../drivers/engine/docker/connection.ts';
import { spliceSockets } from '../../drivers/engine/docker/dial.ts';
import { DockerError, type DockerRequest } from './handler.ts';

/** The parts of a request that select the engine and the API version, and that cancel the request. */
export type EngineCaller = Pick<DockerRequest, 'engine' | 'version' | 'gone'>;

async function begin(
  caller: EngineCaller,
  method: string,
  path: string,
  headers: OutgoingHttpHeaders,
): Promise<ClientRequest> {
  const { socket, version, oldest = 0 } = await caller.engine(caller.gone);
  const versioned = `/v1.${Math.min(version, Math.max(oldest, caller.version))}${path}`;
  return send({ method, path: versioned, headers, createConnection: () => socket });
}

/** Resolves with the head of the answer. After status 101 its socket carries the rest. */
const answerTo = (outgoing: ClientRequest): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    outgoing.on('response', resolve);
    outgoing.on('upgrade', (answer, socket, rest) => {
      socket.unshift(rest);
      resolve(answer);
    });
    outgoing.on('error', (error) =>
      reject(new DockerError(502, `the Docker engine did not answer: ${errorText(error)}`)),
    );
  });

/** Size limit for an answer, since another host could send an endless body. */
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;

async function bodyOf(answer: IncomingMessage): Promise<string> {
  let body = '';
  for await (const piece of answer.setEncoding('utf8')) {
    body += piece;
    if (body.length > MAX_ANSWER_BYTES)
      throw new DockerError(502, `the Docker engine's response is larger than ${MAX_ANSWER_BYTES} bytes`);
  }
  return body;
}

/** Opens the answer to `GET path`. Throws the engine's own status and message if the engine refuses. */
export const openEngineResponse = async (caller: EngineCaller, path: string): Promise<IncomingMessage> =>
  acceptedAnswer((await begin(caller, 'GET', path, {})).end());

async function acceptedAnswer(outgoing: ClientRequest): Promise<IncomingMessage> {
  const answer = await answerTo(outgoing);
  const { statusCode = 502, headers } = answer;
  if (statusCode < 300) return answer;
  const words = await bodyOf(answer);
  const isJson = headers['content-type'] === 'application/json';
  throw new DockerError(statusCode, oneLine(isJson ? String(getField(JSON.parse(words), 'message')) : words));
}

/** The parsed answer to `GET path`. It is trusted to have the form that the API describes. */
export const askEngine = async <T>(caller: EngineCaller, path: string): Promise<T> =>
  JSON.parse(await bodyOf(await openEngineResponse(caller, path)));

/** Parses JSON that is sent on. Docker's limits may have 64 bits, and its clients refuse a rounded one. */
export const parseJsonLossless = (text: string) =>
  JSON.parse(text, (_, value, context?: { source?: string }) =>
    typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER
      ? Object(JSON).rawJSON(context?.source)
      : value,
  );

/** Like `askEngine`, for an answer that is sent on. */
export const askEngineLossless = async <T>(caller: EngineCaller, path: string): Promise<T> =>
  parseJsonLossless(await bodyOf(await openEngineResponse(caller, path)));

/** Sends a request that changes something, and returns the parsed answer. */
export async function sendToEngine<T>(
  caller: EngineCaller,
  method: string,
  path: string,
  body?: object,
): Promise<T> {
  const outgoing = await begin(caller, method, path, { 'content-type': 'application/json' });
  return JSON.parse((await bodyOf(await acceptedAnswer(outgoing.end(JSON.stringify(body))))) || '{}');
}

/**
 * Hop-by-hop headers and the API version: the agent sets these itself, so the engine's values are dropped.
 */
const OWN_HEADERS = /^(connection|keep-alive|transfer-encoding|api-version)$/i;

/** Proxies the request to the engine. Both bodies are streamed, and so is the connection after an upgrade. */
export async function passToEngine(request: DockerRequest): Promise<undefined> {
  const { message, response, bytes, path, query, isUpgrade } = request;
  request.countAsStream();
  // Repeated headers must stay apart: BuildKit lists the methods of its session in them.
  const { expect, host, ...headers } = message.headersDistinct;
  const outgoing = await begin(
    request,
    message.method ?? 'GET',
    query.size > 0 ? `${path}?${query}` : path,
    headers,
  );
  if (bytes) outgoing.end(bytes);
  else message.pipe(outgoing);
  const answer = await answerTo(outgoing);
  const lines = headerLines(answer);
  if (isUpgrade && answer.statusCode === 101) {
    const head = [`HTTP/1.1 101 ${answer.statusMessage}`, ...lines.map((line) => line.join(': '))];
    message.socket.write(`${head.join('\r\n')}\r\n\r\n`);
    spliceSockets(message.socket, answer.socket);
    return;
  }
  for (const [name, value] of lines) if (!OWN_HEADERS.test(name)) response.appendHeader(name, value);
  response.writeHead(answer.statusCode ?? 502).flushHeaders();
  // If the engine's answer breaks off, the client's connection is closed too, so that the answer does not
  // look complete.
  await pipeline(answer, response).catch(() => undefined);
  // Discard the rest of the body: the engine may refuse early, and some clients read the answer only after
  // sending everything.
  message.unpipe().resume();
}

const headerLines = ({ rawHeaders }: IncomingMessage): [string, string][] =>
  rawHeaders.flatMap((name, at) => (at % 2 === 0 ? [[name, rawHeaders[at + 1] ?? '']] : []));
