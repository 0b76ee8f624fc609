/** Lets the engine ask registries about images, as for `docker service create`. */

import { familiarImageName } from '../../../../protocol/base/formats/image-name.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { type DockerApi, DockerFailed, getField, stringField } from './connection.ts';
import { isRegistryDenial, type RegistryLoginLookup } from './registry-login.ts';

export interface RegistryImage {
  digest: string;
  platforms?: string[];
  /** the engine's whole answer, for clients of Docker's API */
  description?: unknown;
}

/**
 * Returns what the registry has for the image; Docker Hub counts that as a pull. Throws one line if there is
 * no answer.
 */
export async function lookUpRegistryImage(
  connection: DockerApi,
  image: string,
  ms: number,
  { login, note }: RegistryLoginLookup,
): Promise<RegistryImage> {
  const path = `/distribution/${familiarImageName(image)}/json`;
  try {
    const description = await connection.call(`reach the registry of ${image}`, ms, { path, login });
    const digest = stringField(getField(description, 'Descriptor'), 'digest');
    const platforms = platformsIn(getField(description, 'Platforms'));
    if (digest) return { digest, description, ...(platforms.length > 0 && { platforms }) };
  } catch (err) {
    throw isRegistryDenial(err) ? new DockerFailed(`${note}: ${oneLineOf(err)}`, 403) : err;
  }
  throw new DockerFailed(`the registry returned no digest for ${image}`, 404);
}

/** An index lists its attestations under the platform `unknown/unknown`. */
export function platformsIn(listed: unknown): string[] {
  const names = (Array.isArray(listed) ? listed : [])
    .map((platform) => ['os', 'architecture', 'variant'].map((key) => stringField(platform, key)))
    .filter(([os, arch]) => os && arch && arch !== 'unknown')
    .map((parts) => parts.filter(Boolean).join('/'));
  return [...new Set(names)];
}
