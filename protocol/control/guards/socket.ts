/** Finds a read-only `docker.sock` that would not be read-only (rule A3). */

import { ENGINE_SOCKET_LABEL, READ_ONLY_SOCKET_LABEL } from '../../base/formats/labels.ts';
import { asksReadOnlySocket, isDockerSocket, rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import type { ChangeGuard } from './change.ts';
import { faultsPerService } from './change.ts';

export const readOnlySocketGuard: ChangeGuard = (_state, change) =>
  faultsPerService(change, ({ spec }) => {
    const { Labels } = spec.TaskTemplate.ContainerSpec;
    if (!asksReadOnlySocket(Labels)) return null;
    if (Labels?.[ENGINE_SOCKET_LABEL] === 'true')
      return "the container engine's own socket cannot be read-only: remove either `engine-socket` or `socket`";
    if (rawMountsOf(spec).some(isDockerSocket)) return null;
    return `${READ_ONLY_SOCKET_LABEL} only applies to a bind mount of /var/run/docker.sock: add that mount`;
  });
