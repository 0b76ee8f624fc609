/** Lists, names and removes the images of a Docker engine. */

import { isImageId } from '../../../../protocol/base/formats/image-name.ts';
import type { EngineImage } from '../../../../protocol/reconcile/images/removal.ts';
import type { EngineTiming } from '../timing.ts';
import { type DockerApi, DockerFailed, nullIf404 } from './connection.ts';
import { isImageReference, repositoryAndTag } from './image.ts';

export type NamedImage = Pick<EngineImage, 'id' | 'names'>;

/** Each call rejects with one line. */
export interface ImageStore {
  list(): Promise<EngineImage[]>;
  /** Finds an image by a name or its id; null if there is none. */
  find(image: string): Promise<NamedImage | null>;
  tag(id: string, name: string): Promise<void>;
  /**
   * Removes the names and then the image. Never forces, so the engine refuses if a container has the image.
   */
  remove(image: NamedImage): Promise<void>;
}

interface Shown {
  Id: string;
  RepoTags?: string[] | null;
  RepoDigests?: string[] | null;
  Size: number;
}

/** Returns the image's id and names, without the placeholders and bare digests that engines list as names. */
const named = ({ Id, RepoTags, RepoDigests }: Shown): NamedImage => ({
  id: Id,
  names: [...new Set([...(RepoTags ?? []), ...(RepoDigests ?? [])])].filter(
    (name) => !name.startsWith('<none>') && !isImageId(name),
  ),
});

export function imageStore(connection: DockerApi, { callMs, removeMs }: EngineTiming): ImageStore {
  const pathOf = (image: string): string => {
    if (!isImageReference(image)) throw new DockerFailed(`"${image}" is not a valid image reference`);
    return `/images/${image}`;
  };
  return {
    async list() {
      const [images, containers] = await Promise.all([
        connection.call<Shown[]>('list images', callMs, (docker) => docker.listImages()),
        connection.call<{ ImageID: string }[]>('list containers', callMs, (docker) =>
          docker.listContainers({ all: true }),
        ),
      ]);
      const used = new Set(containers.map(({ ImageID }) => ImageID));
      return images.map((one) => ({
        ...named(one),
        bytes: Math.max(0, one.Size),
        hasContainer: used.has(one.Id),
      }));
    },
    find: async (image) =>
      connection
        .call<Shown>(`look for image ${image}`, callMs, { path: `${pathOf(image)}/json` })
        .then(named, nullIf404),
    async tag(id, name) {
      const { fromImage: repo, tag } = repositoryAndTag(name);
      const request = { method: 'POST', path: `${pathOf(id)}/tag`, query: { repo, tag } } as const;
      await connection.call(`tag image ${name}`, callMs, request);
    },
    async remove({ id, names }) {
      // Docker also removes an untagged base image together with the last image that was built on it.
      for (const name of [...names, id])
        await connection
          .call(`remove image ${name}`, removeMs, { method: 'DELETE', path: pathOf(name) })
          .catch(nullIf404);
    },
  };
}
