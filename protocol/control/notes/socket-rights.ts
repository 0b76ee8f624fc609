/** Tells operators what a service may do through `docker.sock` (rule A3). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath } from '../../base/formats/folder.ts';
import { READ_ONLY_SOCKET_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { hasReadOnlySocket, isDockerSocket, rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import type { SpecMount } from '../../model/services/options/mounts.ts';
import type { ChangeStep } from '../guards/change.ts';

const labelsOf = (spec: ServiceSpec) => spec.TaskTemplate.ContainerSpec.Labels;

/** Folders of a host that contain the engine's or the agent's socket. */
const WITH_SOCKETS = /^(\/|\/var|(\/var)?\/run(\/shoal(\/shoal\.sock)?)?)$/;

const REMEDY = `\`x-shoal: {socket: read-only}\`, or the container label ${READ_ONLY_SOCKET_LABEL}=read-only, makes it read-only`;

export function dockerSocketNotes(_state: State, { held, spec }: ChangeStep): string[] {
  const binds = rawMountsOf(spec).filter(
    (mount): mount is SpecMount & { Type: 'bind' } => mount.Type === 'bind',
  );
  if (hasReadOnlySocket(labelsOf(spec)))
    return binds
      .filter(({ Source }) => WITH_SOCKETS.test(cleanPath(Source)))
      .map(
        ({ Source }) =>
          `${spec.Name} has full access to the socket of Docker or shoal through its bind mount of ${Source}`,
      );
  const sockets = binds.filter(isDockerSocket);
  if (sockets.length > 0 && held && hasReadOnlySocket(labelsOf(held.spec)))
    return [`the docker.sock of ${spec.Name} is no longer read-only, so it can deploy anything; ${REMEDY}`];
  return sockets.some(({ ReadOnly }) => ReadOnly)
    ? [`${spec.Name} has full access to docker.sock in spite of :ro, so it can deploy anything; ${REMEDY}`]
    : [];
}
