/**
 * Resolves tags to digests (rule N4). The agent's own HEAD request shows whether a tag has moved. The engine
 * is asked about a new digest, for its platforms, and whenever the HEAD request gives no digest.
 */

import { digestOf, imageRepository } from '../../../../protocol/base/formats/image-name.ts';
import type { TagQuery } from '../../../../protocol/views/queries/tags.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { settledWithin } from '../../../base/waiting.ts';
import type { TagLookupResult } from '../contract.ts';
import type { EngineTiming } from '../timing.ts';
import { type DockerApi, DockerFailed, getField, isStatus, stringField } from './connection.ts';
import { lookUpRegistryImage, type RegistryImage } from './registry.ts';
import { fetchTagDigest, registryServerOf } from './registry-head.ts';
import {
  type FindMeshRegistryLogin,
  findRegistryLogin,
  type RegistryLoginLookup,
  registryOf,
  retryWithoutLogin,
} from './registry-login.ts';
import { createRegistryRouter, type RegistryRouter } from './registry-route.ts';
import { createTagComparer } from './tag-changes.ts';

/**
 * Where this host's image of a tag came from. `untold`: unknown, as the containerd image store does not
 * distinguish `pulled` from `local`.
 */
type Origin = 'absent' | 'pulled' | 'local' | 'untold';

interface Reader {
  connection: DockerApi;
  timing: EngineTiming;
  routes: RegistryRouter;
  /** by server: the pending lookup of the engine at a registry that the agent has not reached */
  ahead: Map<string, Promise<unknown>>;
  /** by server: the time until which a silent registry is asked only for commands that need it */
  restsUntil: Map<string, number>;
  /** the engine's answers, by digest */
  described: Map<string, RegistryImage>;
}

/** One lookup, and what it has learned so far. */
interface Lookup extends TagQuery {
  server: string;
  origin: Origin;
  isNeeded: boolean;
  signal: AbortSignal;
  /** `indirect`: the engine has a proxy or a mirror for the registry */
  contact: 'none' | 'indirect' | 'connected' | 'answered';
  /** result of the HEAD request */
  digest?: string;
  refusal?: DockerFailed;
}

const MAX_DESCRIBED = 500;

const mayBeLocal = (origin: Origin): boolean => origin === 'local' || origin === 'untold';
const isResting = ({ restsUntil }: Reader, server: string): boolean =>
  (restsUntil.get(server) ?? 0) > performance.now();
const rest = ({ restsUntil, timing }: Reader, server: string): void =>
  void restsUntil.set(server, performance.now() + timing.tagRestMs);
/** Docker Hub answers 401 for a repository that does not exist. */
const isUnknown = (error: unknown): boolean => isStatus(error, 404) || isStatus(error, 401);

/** Returns a function that never throws. Its `login` is that of a client, and wins over the stored ones. */
export function createTagResolver(
  connection: DockerApi,
  timing: EngineTiming,
  logins?: FindMeshRegistryLogin,
): (query: TagQuery, login?: object) => Promise<TagLookupResult> {
  const routes = createRegistryRouter(connection, timing.tagMs);
  const memory = { ahead: new Map(), restsUntil: new Map(), described: new Map() };
  const reader: Reader = { connection, timing, routes, ...memory };
  const compare = createTagComparer(connection, routes, timing.tagLongMs);

  return async (query, login) => {
    const { image, need, known } = query;
    const origin = await originOf(connection, image, timing.tagMs);
    const isNeeded = need === 'always' || (need === 'unlessLocal' && !mayBeLocal(origin));
    const over = new AbortController();
    const server = registryServerOf(image);
    const lookup: Lookup = { ...query, server, origin, isNeeded, signal: over.signal, contact: 'none' };
    const search = async (): Promise<RegistryLoginLookup> =>
      login
        ? { login: { ...login, serveraddress: registryOf(image) }, note: "with the client's login" }
        : findRegistryLogin(image, logins);
    try {
      if (!isNeeded && mayBeLocal(origin) && isResting(reader, server)) throw new DockerFailed(RESTING);
      const searched = search();
      const asked = searched.then((found) => retryWithoutLogin(found, (one) => ask(reader, lookup, one)));
      const found = await inTime(reader, lookup, asked);
      const changes = await compare(query, found.digest, await searched);
      return { ...(found.digest === known ? { digest: known } : found), ...changes };
    } catch (error) {
      // A registry that refuses the engine would refuse the pull too.
      if (lookup.digest && !isNeeded) return { digest: lookup.digest };
      return {
        why: oneLineOf(error),
        isLocal: isLocal(lookup),
        ...(origin !== 'absent' && { isPresent: true }),
      };
    } finally {
      over.abort();
    }
  };
}

const RESTING = 'its registry did not answer a moment ago';

const isLocal = ({ origin, contact, refusal }: Lookup): boolean =>
  origin === 'local' || (origin === 'untold' && (contact !== 'answered' || isUnknown(refusal)));

/** True if the lookup is worth the long timeout. Otherwise the image may be one that no registry has. */
function isPromising({ isNeeded, origin, contact }: Lookup): boolean {
  if (isNeeded || origin === 'local') return isNeeded;
  return origin === 'untold' ? contact === 'answered' : contact !== 'none';
}

async function inTime(reader: Reader, lookup: Lookup, asked: Promise<RegistryImage>): Promise<RegistryImage> {
  const { tagMs, tagAgainMs, tagLongMs } = reader.timing;
  const shortMs = isResting(reader, lookup.server) ? tagAgainMs : tagMs;
  if (await settledWithin(asked, shortMs)) return asked;
  const isLong = isPromising(lookup);
  if (isLong && (await settledWithin(asked, tagLongMs - shortMs))) return asked;
  if (lookup.digest) return { digest: lookup.digest };
  if (!isLong && lookup.contact !== 'answered' && !isResting(reader, lookup.server))
    rest(reader, lookup.server);
  const ms = isLong ? tagLongMs : shortMs;
  throw lookup.refusal ?? new DockerFailed(`its registry did not answer in ${ms / 1000} s`);
}

async function ask(reader: Reader, lookup: Lookup, search: RegistryLoginLookup): Promise<RegistryImage> {
  if (digestOf(lookup.image) === null) await tryHead(reader, lookup, search);
  const { digest, known, refusal, isNeeded, origin } = lookup;
  if (digest && digest === known) return { digest };
  const remembered = reader.described.get(digest ?? digestOf(lookup.image) ?? '');
  if (remembered) return remembered;
  if (refusal && isUnknown(refusal) && mayBeLocal(origin) && !isNeeded) throw refusal;
  // Docker 20.10 would try again for 10 s, against the same limit.
  if (isStatus(refusal, 429)) throw refusal;
  const found = await askEngine(reader, lookup, search);
  if (reader.described.size >= MAX_DESCRIBED) reader.described.clear();
  reader.described.set(found.digest, found);
  return found;
}

/**
 * Notes the result of a HEAD request in `lookup`. It gives up early without a connection, since the engine
 * may have one.
 */
async function tryHead(reader: Reader, lookup: Lookup, { login }: RegistryLoginLookup): Promise<void> {
  const { routes, timing, restsUntil } = reader;
  const { image, server } = lookup;
  const given = new AbortController();
  const head = async (): Promise<void> => {
    const route = await routes.routeTo(image, server);
    if (route === 'indirect') lookup.contact = route;
    else
      lookup.digest = await fetchTagDigest(image, {
        login,
        isInsecure: route === 'insecure',
        resolve: routes.resolve,
        signal: AbortSignal.any([lookup.signal, given.signal]),
        onConnect() {
          if (lookup.contact === 'none') lookup.contact = 'connected';
        },
        onAnswer() {
          lookup.contact = 'answered';
          restsUntil.delete(server);
        },
      });
  };
  const ended = head().catch((error) => {
    if (error instanceof DockerFailed && error.status >= 400 && lookup.contact === 'answered')
      lookup.refusal = error;
  });
  await settledWithin(ended, timing.tagMs / 2);
  if (lookup.contact === 'none') given.abort();
  else await ended;
}

/**
 * Asks the engine about an image. Without DNS each lookup blocks Docker 20.10 for 10 s or more, and the agent
 * would consider the engine down. So a registry that the agent has not reached gets one lookup at a time
 * until it answers, and after a slow failure only lookups that are needed.
 */
async function askEngine(
  reader: Reader,
  lookup: Lookup,
  search: RegistryLoginLookup,
): Promise<RegistryImage> {
  const { connection, timing, ahead, restsUntil } = reader;
  const { image, server, isNeeded, signal } = lookup;
  let isReached = lookup.contact === 'connected' || lookup.contact === 'answered';
  while (!isReached && ahead.has(server)) isReached = (await ahead.get(server)) === true;
  signal.throwIfAborted();
  if (!isReached && !isNeeded && isResting(reader, server)) throw new DockerFailed(RESTING);
  const since = performance.now();
  const asked = lookUpRegistryImage(connection, image, timing.tagEndMs, search);
  if (isReached) return asked;
  const note = (isAnswer: boolean): boolean => {
    ahead.delete(server);
    if (isAnswer) restsUntil.delete(server);
    else if (performance.now() - since >= timing.tagMs) rest(reader, server);
    return isAnswer;
  };
  ahead.set(server, asked.then(() => true, hasAnswered).then(note));
  return asked;
}

/** Whether the registry itself answered. All other errors mean that the engine did not reach it. */
const hasAnswered = (error: unknown): boolean => isUnknown(error) || isStatus(error, 403);

async function originOf(connection: DockerApi, image: string, ms: number): Promise<Origin> {
  const held = await connection
    .call(`look for image ${image}`, ms, (docker) => docker.getImage(image).inspect())
    .catch(() => null);
  if (!held) return 'absent';
  const listed = getField(held, 'RepoDigests');
  const names = (Array.isArray(listed) ? listed.map(String) : []).filter(
    (name) => imageRepository(name) === imageRepository(image),
  );
  if (names.length === 0) return 'local';
  return names.every((name) => digestOf(name) === stringField(held, 'Id')) ? 'untold' : 'pulled';
}
