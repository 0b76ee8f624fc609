/** Looks up images for clients, and reads the logins that they send along. */
import { z } from 'zod';
import { familiarImage, imageFault, registryIn } from '../../../protocol/contract/image-name.ts';
import type { Content } from '../../../protocol/files/content.ts';
import { isDenied } from '../../engine/docker/registry-login.ts';
import { askEngine, passToEngine } from '../engine.ts';
import { DockerError, type DockerRequest, type DockerRoutes } from '../handler.ts';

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

/**
 * Returns the request's login for this image's registry, as `shoal login` stores it. Clients without a login send
 * `{}`.
 */
export function loginsIn({ message }: DockerRequest, image: string): Content[] {
  const login = parseLogin(String(message.headers['x-registry-auth'] ?? ''));
  if (!login.password && !login.identitytoken && !login.registrytoken) return [];
  const bytes = new TextEncoder().encode(JSON.stringify(login));
  return [{ kind: 'login', name: registryIn(familiarImage(image)) ?? 'docker.io', bytes, isFolder: false }];
}

export const REGISTRY: DockerRoutes = {
  /**
   * An engine waits half a minute for a silent registry. So the agent asks first, with its short timeout and the
   * mesh's logins.
   */
  'GET /distribution/*name/json': async (request) => {
    const image = request.params['name'] ?? '';
    const fault = imageFault(image);
    if (fault) throw new DockerError(400, fault);
    const found = loginsIn(request, image).length === 0 && (await request.host.member?.engine.readTag(image));
    if (!found) return passToEngine(request);
    if ('why' in found) throw new DockerError(isDenied(found.why) ? 403 : 500, `${image}: ${found.why}`);
    const digestAlone = { Descriptor: { digest: found.digest }, Platforms: [] };
    return { body: await askEngine(request, request.path).catch(() => digestAlone) };
  },
};
