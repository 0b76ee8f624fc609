/**
 * Asks a registry for the digest of a tag by a HEAD request. Docker Hub does not count that as a pull, but it
 * counts the engine's lookup, which gets the manifest.
 */
import { request as httpRequest, type IncomingHttpHeaders } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { text as readText } from 'node:stream/consumers';
import { familiarImageName, imageRegistry } from '../../../../protocol/base/formats/image-name.ts';
import type { ResolvedAddress } from '../../../base/system/resolve-hostname.ts';
import { DockerFailed, stringField } from './connection.ts';
import { repositoryAndTag } from './image.ts';
import type { DockerAuthConfig } from './registry-login.ts';

export interface RegistryRequestOptions {
  login: DockerAuthConfig | null;
  /** the engine talks to this registry without checking its certificate, or by plain HTTP */
  isInsecure: boolean;
  resolve(host: string): Promise<ResolvedAddress[]>;
  signal: AbortSignal;
  onConnect?(): void;
  onAnswer?(): void;
}

interface Answer {
  status: number;
  headers: IncomingHttpHeaders;
  body: string;
}

/**
 * The manifest types that the engine accepts. With other types, a registry may return another manifest, and
 * so another digest.
 */
const MANIFESTS = [
  'application/vnd.docker.distribution.manifest.v2+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
].join(', ');

/** Returns the host and port that serve an image. */
export const registryServerOf = (image: string): string =>
  imageRegistry(familiarImageName(image)) ?? 'registry-1.docker.io';

/**
 * Returns the digest. Throws DockerFailed with the registry's status if it refuses, and another error if it
 * is not reached.
 */
export async function fetchTagDigest(image: string, visit: RegistryRequestOptions): Promise<string> {
  const answer = await askManifest('HEAD', image, repositoryAndTag(familiarImageName(image)).tag, visit);
  const digest = String(answer.headers['docker-content-digest']);
  if (answer.status === 200 && /^sha256:[0-9a-f]{64}$/.test(digest)) return digest;
  throw refusal(answer);
}

/** Returns the manifest of a digest in the image's repository, and throws like `fetchTagDigest`. */
export async function fetchManifest(
  image: string,
  digest: string,
  visit: RegistryRequestOptions,
): Promise<unknown> {
  const answer = await askManifest('GET', image, digest, visit);
  if (answer.status !== 200) throw refusal(answer);
  return JSON.parse(answer.body);
}

async function askManifest(
  method: 'HEAD' | 'GET',
  image: string,
  reference: string,
  visit: RegistryRequestOptions,
): Promise<Answer> {
  const { fromImage } = repositoryAndTag(familiarImageName(image));
  const registry = imageRegistry(fromImage);
  const hubPath = fromImage.includes('/') ? fromImage : `library/${fromImage}`;
  const path = registry === null ? hubPath : fromImage.slice(registry.length + 1);
  const url = new URL(`https://${registryServerOf(image)}/v2/${path}/manifests/${reference}`);
  const ask = (more = {}) => send(url, visit, { method, headers: { accept: MANIFESTS, ...more } });
  const answer = await ask().catch((error) => {
    if (!visit.isInsecure || visit.signal.aborted) throw error;
    url.href = `http://${registryServerOf(image)}${url.pathname}`;
    return ask();
  });
  visit.onAnswer?.();
  if (answer.status !== 401) return answer;
  const authorization = await authorize(answer.headers['www-authenticate'] ?? '', path, visit);
  return authorization ? ask({ authorization }) : answer;
}

const REFUSALS: Readonly<Record<number, string>> = {
  404: 'its registry has no such tag',
  429: 'its registry answered 429, too many requests',
};

const refusal = ({ status }: Answer): DockerFailed =>
  new DockerFailed(REFUSALS[status] ?? `its registry answered ${status}`, status);

/**
 * Answers a registry's challenge with the value of an Authorization header; null if there is none to give.
 */
async function authorize(
  challenge: string,
  path: string,
  visit: RegistryRequestOptions,
): Promise<string | null> {
  const { login } = visit;
  const pair = Buffer.from(`${login?.username}:${login?.password}`).toString('base64');
  const basic = login?.password ? `Basic ${pair}` : null;
  if (!/^bearer /i.test(challenge)) return basic;
  if (login?.registrytoken) return `Bearer ${login.registrytoken}`;
  const given = (name: string): string => new RegExp(`\\b${name}="([^"]*)"`, 'i').exec(challenge)?.[1] ?? '';
  const url = new URL(given('realm'));
  if (url.protocol !== 'https:' && !visit.isInsecure) throw new Error('its token server does not use TLS');
  const asked = { service: given('service'), scope: `repository:${path}:pull` };
  const answer = await askToken(url, asked, basic, visit);
  if (answer.status !== 200) throw refusal(answer);
  const found: unknown = JSON.parse(answer.body);
  return `Bearer ${stringField(found, 'token') || stringField(found, 'access_token')}`;
}

function askToken(
  url: URL,
  asked: Record<string, string>,
  basic: string | null,
  visit: RegistryRequestOptions,
) {
  const token = visit.login?.identitytoken;
  if (token) {
    const form = { ...asked, grant_type: 'refresh_token', refresh_token: token, client_id: 'shoal' };
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    return send(url, visit, { method: 'POST', headers }, String(new URLSearchParams(form)));
  }
  for (const [name, value] of Object.entries(asked)) url.searchParams.set(name, value);
  return send(url, visit, { headers: basic ? { authorization: basic } : {} });
}

function send(
  url: URL,
  visit: RegistryRequestOptions,
  options: RequestOptions,
  body?: string,
): Promise<Answer> {
  const lookup: RequestOptions['lookup'] = (host, _, done) =>
    void visit.resolve(host).then(
      (addresses) => done(null, addresses),
      (error) => done(error, []),
    );
  const how = { agent: false, lookup, rejectUnauthorized: !visit.isInsecure, signal: visit.signal };
  return new Promise((resolve, reject) => {
    (url.protocol === 'http:' ? httpRequest : httpsRequest)(url, { ...options, ...how })
      .on('socket', (socket) => socket.once('connect', () => visit.onConnect?.()))
      .on('error', reject)
      .on('response', (response) => {
        const { statusCode: status = 0, headers } = response;
        readText(response).then((told) => resolve({ status, headers, body: told }), reject);
      })
      .end(body);
  });
}
