/** Looks up images for clients, and reads the logins that they send along. */

import { z } from 'zod';
import {
  familiarImageName,
  imageNameFault,
  imageRegistry,
} from '../../../../protocol/base/formats/image-name.ts';
import type { StoredFileContent } from '../../../../protocol/model/objects/files/content.ts';
import type { TagLookup, TagLookups } from '../../../../protocol/views/queries/tags.ts';
import { dockerClientTagQuery } from '../../../../protocol/views/queries/tags.ts';
import { isRegistryDenial } from '../../../drivers/engine/docker/registry-login.ts';
import type { Core } from '../../../loop/core.ts';
import { passToEngine } from '../engine.ts';
import { DockerError, type DockerRequest, type DockerRoutes, forAdmins } from '../handler.ts';

const part = z.string().nullish();
const loginForm = z.object({ username: part, password: part, identitytoken: part, registrytoken: part });

function parseLogin(header: string): z.infer<typeof loginForm> {
  try {
    const given = Object.entries(JSON.parse(Buffer.from(header, 'base64').toString() || '{}') ?? {});
    return loginForm.parse(Object.fromEntries(given.map(([key, value]) => [key.toLowerCase(), value])));
  } catch {
    throw new DockerError(400, 'invalid X-Registry-Auth: expected a login as JSON in base64');
  }
}

/** Returns the login that the request carries. Clients without a login send `{}`. */
export function registryLoginIn({ message }: DockerRequest): object | undefined {
  const login = parseLogin(String(message.headers['x-registry-auth'] ?? ''));
  return login.password || login.identitytoken || login.registrytoken ? login : undefined;
}

/** Returns the request's login for this image's registry, as `shoal login` stores it. */
export function registryLoginFiles(request: DockerRequest, image: string): StoredFileContent[] {
  const login = registryLoginIn(request);
  if (!login) return [];
  const bytes = new TextEncoder().encode(JSON.stringify(login));
  return [
    { kind: 'login', name: imageRegistry(familiarImageName(image)) ?? 'docker.io', bytes, isFolder: false },
  ];
}

/** A client sends its update right after its lookup. */
const FAILURE_MS = 10_000;
/** lookups of clients that have just failed, by image */
const failures = new WeakMap<Core, Map<string, TagLookup>>();

function noteLookup(member: Core, image: string, found: TagLookup): void {
  const failed = failures.getOrInsertComputed(member, () => new Map());
  failed.delete(image);
  if (!('why' in found)) return;
  failed.set(image, found);
  setTimeout(() => failed.get(image) === found && failed.delete(image), FAILURE_MS).unref();
}

/**
 * Returns a client's failed lookup of this image, once. Docker's clients only warn after it, and send the
 * bare tag, which looks like `--no-resolve-image`.
 */
export function takeFailedTagLookup(member: Core, image: string): TagLookups | undefined {
  const found = failures.get(member)?.get(familiarImageName(image));
  failures.get(member)?.delete(familiarImageName(image));
  return found && { [image]: found };
}

export const REGISTRY_ROUTES: DockerRoutes = {
  /**
   * An engine waits half a minute for a silent registry, and knows no logins of the mesh. So the agent looks
   * the tag up.
   */
  'GET /distribution/*name/json': forAdmins(async (request) => {
    const image = request.params['name'] ?? '';
    const fault = imageNameFault(image);
    if (fault) throw new DockerError(400, fault);
    const { member } = request.host;
    if (!member) return passToEngine(request);
    const query = member.loop.read((state) => dockerClientTagQuery(state, image));
    const found = await member.engine.readTag(query, registryLoginIn(request));
    if (!found) return passToEngine(request);
    noteLookup(member, familiarImageName(image), found);
    if ('why' in found)
      throw new DockerError(isRegistryDenial(found.why) ? 403 : 500, `${image}: ${found.why}`);
    return { body: found.description ?? { Descriptor: { digest: found.digest }, Platforms: [] } };
  }),
};
