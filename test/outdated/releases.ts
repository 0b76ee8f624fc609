/** Asks registries for the releases of a package or an image. */
import { registryServerOf } from '../../agent/drivers/engine/docker/registry-head.ts';
import { imageRegistry, imageRepository } from '../../protocol/base/formats/image-name.ts';

const MAX_REQUEST_MS = 60_000;
const MAX_PAGES = 100;

export interface Releases {
  versions: string[];
  /** the version that npm installs by default */
  latest?: string;
}

export async function packageReleases(name: string, registry: string): Promise<Releases> {
  const url = below(registry, name.replace('/', '%2f'));
  const response = await get(url, { accept: 'application/vnd.npm.install-v1+json' });
  const body = await bodyOf<{ versions?: object; 'dist-tags'?: { latest?: string } }>(response);
  return { versions: Object.keys(body.versions ?? {}), latest: body['dist-tags']?.latest };
}

/** Asks `mirror` if there is one, and otherwise the image's own registry. */
export async function imageTags(image: string, mirror?: string): Promise<string[]> {
  const registry = mirror ?? `https://${registryServerOf(image)}`;
  const headers: Record<string, string> = {};
  const tags: string[] = [];
  let url = below(registry, `v2/${pathOf(image)}/tags/list?n=1000`);
  for (let page = 0; page < MAX_PAGES; page++) {
    let response = await get(url, headers);
    if (response.status === 401) {
      headers.authorization = `Bearer ${await tokenFor(response)}`;
      response = await get(url, headers);
    }
    const body = await bodyOf<{ tags?: string[] }>(response);
    tags.push(...(body.tags ?? []));
    const next = /<([^>]+)>;\s*rel="?next/.exec(response.headers.get('link') ?? '')?.[1];
    if (next === undefined) return tags;
    url = new URL(next, url);
  }
  throw new Error(`${url.host} lists more than ${MAX_PAGES} pages of tags`);
}

function pathOf(image: string): string {
  const repository = imageRepository(image);
  const registry = imageRegistry(repository);
  if (registry !== null) return repository.slice(registry.length + 1);
  return repository.includes('/') ? repository : `library/${repository}`;
}

/** Registries want a token even for public images, and say in their refusal where to get one. */
async function tokenFor(refusal: Response): Promise<string> {
  const challenge = refusal.headers.get('www-authenticate') ?? '';
  const pairs = [...challenge.matchAll(/(\w+)="([^"]*)"/g)].map(([, key, value]) => [key, value]);
  const { realm, ...query } = Object.fromEntries(pairs);
  if (!/^bearer /i.test(challenge) || !realm) throw new Error(`${hostOf(refusal)} asks for a login`);
  const url = new URL(`?${new URLSearchParams(query)}`, realm);
  const { token } = await bodyOf<{ token: string }>(await get(url));
  return token;
}

const below = (base: string, path: string): URL => new URL(`${base.replace(/\/$/, '')}/${path}`);

const hostOf = (response: Response): string => new URL(response.url).host;

async function get(url: URL, headers: Record<string, string> = {}): Promise<Response> {
  try {
    return await fetch(url, { headers, signal: AbortSignal.timeout(MAX_REQUEST_MS) });
  } catch (error) {
    const { cause, message } = Object(error);
    throw new Error(`${url.host} does not answer (${cause?.code ?? message})`);
  }
}

async function bodyOf<Body>(response: Response): Promise<Body> {
  if (!response.ok) throw new Error(`${hostOf(response)} answered ${response.status}`);
  try {
    return Object(await response.json());
  } catch {
    throw new Error(`${hostOf(response)} sent no valid JSON`);
  }
}
