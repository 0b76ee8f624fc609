/** Finds a read-only `docker.sock` that would not be read-only, or that nobody has chosen (rule A3). */

import { imageRepository } from '../../base/formats/image-name.ts';
import { ENGINE_SOCKET_LABEL, READ_ONLY_SOCKET_LABEL } from '../../base/formats/labels.ts';
import { READS_VARIABLES_PATTERN } from '../../base/formats/word-lists.ts';
import { specImage } from '../../model/services/image.ts';
import {
  asksReadOnlySocket,
  hasFullSocketDespiteMount,
  isDockerSocket,
  mountsSocketReadOnly,
  rawMountsOf,
} from '../../model/services/options/mesh-socket.ts';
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

/** With Docker, and up to 0.8, `:ro` gives full access. So a program that has or needs that must choose. */
export const unchosenSocketGuard: ChangeGuard = (_state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    if (!mountsSocketReadOnly(spec) || hasFullSocketDespiteMount(spec)) return null;
    const hasFull = held ? hasFullSocketDespiteMount(held.spec) : change.replacesCompose;
    if (!hasFull && !READS_VARIABLES_PATTERN.test(imageRepository(specImage(spec)))) return null;
    return `with \`:ro\`, docker.sock refuses changes and hides the values of variables: remove \`:ro\` for full access to all hosts, or add the container label \`${READ_ONLY_SOCKET_LABEL}: read-only\``;
  });
