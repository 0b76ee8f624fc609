/**
 * Finds out what a moved tag means for a service with data (rule N4): for which platforms the image has
 * changed, and whether it needs a login. What cannot be found out stays absent.
 */

import { imageRepository } from '../../../../protocol/base/formats/image-name.ts';
import type { FoundTag, TagQuery } from '../../../../protocol/views/queries/tags.ts';
import { type DockerApi, getField, isStatus, stringField } from './connection.ts';
import { lookUpRegistryImage, platformsIn } from './registry.ts';
import {
  fetchManifest,
  fetchTagDigest,
  type RegistryRequestOptions,
  registryServerOf,
} from './registry-head.ts';
import {
  type DockerAuthConfig,
  isRegistryDenial,
  type RegistryLoginLookup,
  retryWithoutLogin,
} from './registry-login.ts';
import type { RegistryRouter } from './registry-route.ts';

type Changes = Pick<FoundTag, 'needsLogin' | 'changedSince'>;
/** For each platform of an index, the digests of its images. */
type Index = Map<string, string>;

const MAX_INDEXES = 500;

/** Null for a manifest that is no index. */
function readIndex(manifest: unknown): Index | null {
  const listed = getField(manifest, 'manifests');
  if (!Array.isArray(listed)) return null;
  const index: Index = new Map();
  for (const entry of listed) {
    const given = getField(entry, 'platform');
    // An entry without a platform may be for any.
    if (!given) return null;
    for (const platform of platformsIn([given]))
      index.set(platform, `${index.get(platform) ?? ''} ${stringField(entry, 'digest')}`);
  }
  return index;
}

const changedPlatforms = (former: Index, now: Index): string[] =>
  [...new Set([...former.keys(), ...now.keys()])].filter((one) => former.get(one) !== now.get(one));

/** Some registries answer 404 for a repository that the caller may not see. */
const isHidden = (error: unknown): boolean =>
  [401, 403, 404].some((status) => isStatus(error, status)) || isRegistryDenial(error);

/** Returns a function that never throws. */
export function createTagComparer(connection: DockerApi, routes: RegistryRouter, timeoutMs: number) {
  // Docker Hub counts each manifest as a pull, and the manifest of a digest never changes.
  const indexes = new Map<string, Index | null>();

  /** Null if only the engine reaches the registry, through a proxy or a mirror. */
  async function visitOf(
    image: string,
    login: DockerAuthConfig | null,
  ): Promise<RegistryRequestOptions | null> {
    const route = await routes.routeTo(image, registryServerOf(image));
    if (route === 'indirect') return null;
    const signal = AbortSignal.timeout(timeoutMs);
    return { login, isInsecure: route === 'insecure', resolve: routes.resolve, signal };
  }

  async function indexOf(image: string, digest: string, search: RegistryLoginLookup): Promise<Index | null> {
    const name = `${imageRepository(image)}@${digest}`;
    if (indexes.has(name)) return indexes.get(name) ?? null;
    const index = await retryWithoutLogin(search, async ({ login }) => {
      const visit = await visitOf(image, login);
      return visit && readIndex(await fetchManifest(image, digest, visit));
    });
    if (indexes.size >= MAX_INDEXES) indexes.clear();
    indexes.set(name, index);
    return index;
  }

  async function needsLogin(image: string, { login }: RegistryLoginLookup): Promise<boolean | undefined> {
    if (!login) return false;
    try {
      const visit = await visitOf(image, null);
      if (visit) await fetchTagDigest(image, visit);
      else await lookUpRegistryImage(connection, image, timeoutMs, { login: null, note: 'without a login' });
      return false;
    } catch (error) {
      return isHidden(error) ? true : undefined;
    }
  }

  async function changesSince(image: string, formers: string[], digest: string, search: RegistryLoginLookup) {
    const read = (one: string) => indexOf(image, one, search).catch(() => null);
    const now = formers.length > 0 ? await read(digest) : null;
    if (!now) return {};
    const entries = formers.map(async (one) => {
      const former = await read(one);
      return former ? [[one, changedPlatforms(former, now)] as const] : [];
    });
    return Object.fromEntries((await Promise.all(entries)).flat());
  }

  return async (query: TagQuery, digest: string, search: RegistryLoginLookup): Promise<Changes> => {
    const { image, compared = [], asksAccess } = query;
    const formers = compared.filter((one) => one !== digest);
    if (formers.length === 0 && !asksAccess) return {};
    const [isPrivate, changedSince] = await Promise.all([
      needsLogin(image, search),
      changesSince(image, formers, digest, search),
    ]);
    return { needsLogin: isPrivate, changedSince };
  };
}
