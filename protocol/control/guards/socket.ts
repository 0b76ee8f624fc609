/** Finds a read-only `docker.sock` that would not be read-only (rule A3). */

import { ENGINE_SOCKET_LABEL, SOCKET_LABEL } from '../../base/formats/labels.ts';
import { asksReadOnly, isDockerSocket, mountsOf } from '../../model/services/options/mesh-socket.ts';
import type { Guard } from './change.ts';
import { faultsOfEach } from './change.ts';

export const socket: Guard = (_state, change) =>
  faultsOfEach(change, ({ spec }) => {
    const { Labels } = spec.TaskTemplate.ContainerSpec;
    if (!asksReadOnly(Labels)) return null;
    if (Labels?.[ENGINE_SOCKET_LABEL] === 'true')
      return "the container engine's own socket cannot be read-only: remove either `engine-socket` or `socket`";
    if (mountsOf(spec).some(isDockerSocket)) return null;
    return `${SOCKET_LABEL} only applies to a bind mount of /var/run/docker.sock: add that mount`;
  });
