/** Calls Docker's Engine API, as far as the demo needs it. */
import { type RequestOptions, request } from 'node:http';
import type { Readable } from 'node:stream';
import { text as readText } from 'node:stream/consumers';

export interface Docker {
  /** unix:///path or tcp://host:port */
  url: string;
  target: RequestOptions;
}

/**
 * Returns null for an engine that the demo cannot use: another scheme, or another machine, whose ports are
 * out of reach.
 */
export const dockerAt = (url: string): Docker | null => {
  const unix = /^unix:\/\/(\/.+)$/.exec(url)?.[1];
  if (unix !== undefined) return { url, target: { socketPath: unix } };
  const tcp = /^tcp:\/\/(localhost|127\.\d+\.\d+\.\d+):(\d+)\/?$/.exec(url);
  return tcp ? { url, target: { host: tcp[1], port: tcp[2] } } : null;
};

interface Answer {
  status: number;
  text: string;
}

const CALL_MS = 60_000;

interface CallOptions {
  body?: Readable;
  deadlineMs?: number;
}

/** Sends a call with the engine's own API version, since calls without a version are deprecated. */
export const callDocker = async (
  docker: Docker,
  method: string,
  path: string,
  options: CallOptions = {},
): Promise<Answer> => {
  const { version } = await send(docker, 'GET', '/_ping', {});
  return send(docker, method, version === undefined ? path : `/v${version}${path}`, options);
};

const send = (
  docker: Docker,
  method: string,
  path: string,
  { body, deadlineMs = CALL_MS }: CallOptions,
): Promise<Answer & { version: string | undefined }> =>
  new Promise((resolve, reject) => {
    const headers = body ? { 'content-type': 'application/x-tar' } : {};
    const signal = AbortSignal.timeout(deadlineMs);
    const options = { ...docker.target, method, path, headers, signal, agent: false };
    const sent = request(options, (response) => {
      const version = response.headers['api-version']?.toString();
      readText(response).then((text) => resolve({ status: response.statusCode ?? 0, text, version }), reject);
    });
    sent.on('error', reject);
    if (body) body.on('error', reject).pipe(sent);
    else sent.end();
  });

export const volumesWith = async (docker: Docker, label: string): Promise<string[]> => {
  const filters = encodeURIComponent(JSON.stringify({ label: [label] }));
  const { status, text } = await callDocker(docker, 'GET', `/volumes?filters=${filters}`);
  if (status !== 200) throw new Error(`Docker at ${docker.url} cannot list volumes: ${text.trim()}`);
  const { Volumes }: { Volumes?: { Name: string }[] | null } = JSON.parse(text);
  return (Volumes ?? []).map(({ Name }) => Name);
};

/** Ids of containers with a label: the running ones, or all. */
export const containersWith = async (docker: Docker, label: string, all: boolean): Promise<string[]> => {
  const filters = encodeURIComponent(JSON.stringify({ label: [label] }));
  const { status, text } = await callDocker(docker, 'GET', `/containers/json?all=${all}&filters=${filters}`);
  if (status !== 200) throw new Error(`Docker at ${docker.url} cannot list containers: ${text.trim()}`);
  const found: { Id: string }[] = JSON.parse(text);
  return found.map(({ Id }) => Id);
};
