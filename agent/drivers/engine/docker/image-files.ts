/**
 * Finds out whether an image has files below a path. Docker's API shows an image's files only through a
 * container.
 */

import { tarSplitter } from '../../../../protocol/base/formats/tar.ts';
import { isScratchPath } from '../../../../protocol/model/volumes/anonymous.ts';
import type { ContainerOwner } from '../owner.ts';
import { dockerodeOptions } from './client.ts';
import { type DockerApi, isStatus } from './connection.ts';
import { removeContainer } from './stop.ts';

/** Timeout of each call. Creating a container is slow on a busy engine. */
const CALL_MS = 60_000;
const MAX_ANSWERS = 1_000;

/** The answers of each engine by image and path, and its latest probe. */
const probes = new WeakMap<DockerApi, { answers: Map<string, Promise<boolean>>; last: Promise<unknown> }>();

/** Tells whether a volume at this path of an image outlives updates (rule D18). `image`: its id. */
export async function isKeptVolumePath(
  { connection, owner }: { connection: DockerApi; owner: ContainerOwner },
  image: string,
  path: string,
): Promise<boolean> {
  if (isScratchPath(path)) return false;
  const known = probes.get(connection) ?? { answers: new Map(), last: Promise.resolve() };
  probes.set(connection, known);
  const key = `${image} ${path}`;
  if (known.answers.has(key)) return known.answers.get(key);
  if (known.answers.size >= MAX_ANSWERS) known.answers.clear();
  // All probe containers of a host have the same name and run one at a time, so each removes the one that a
  // killed agent has left.
  const answer = known.last
    .then(async () => !(await hasFiles(connection, `shoal-probe-${owner.host}`, image, path)))
    .catch(() => {
      known.answers.delete(key);
      // If the probe fails, keep the data.
      return true;
    });
  known.answers.set(key, answer);
  known.last = answer;
  return answer;
}

/**
 * Reads the path in a container that never starts. The tmpfs keeps Docker from copying the files into a
 * volume, and is not mounted yet.
 */
async function hasFiles(connection: DockerApi, name: string, image: string, path: string): Promise<boolean> {
  const remove = () => removeContainer(connection, { id: name, name }, CALL_MS);
  const over = new AbortController();
  await remove();
  try {
    await connection.call(`create container ${name}`, CALL_MS, (docker) =>
      docker.createContainer(
        dockerodeOptions(
          {
            Image: image,
            Entrypoint: ['none'],
            HostConfig: { NetworkMode: 'none', Tmpfs: { [path]: '' } },
          },
          { name },
        ),
      ),
    );
    const tar = await connection
      .open(`read ${path}`, CALL_MS, over.signal, (docker) =>
        docker.getContainer(name).getArchive({ path: `${path}/.` }),
      )
      .catch((error) => {
        if (isStatus(error, 404)) return [];
        throw error;
      });
    const split = tarSplitter();
    // Folders and empty files, such as `.keep`, only prepare the path for data.
    for await (const bytes of tar) for (const { size } of split(bytes)) if (size > 0) return true;
    return false;
  } finally {
    over.abort();
    await remove();
  }
}
