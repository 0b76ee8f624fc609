import type { ServiceSpec } from '../../../base/contract/spec.ts';
import {
  ENGINE_SOCKET_LABEL,
  MESH_DOCKER_SOCKET_LABEL,
  READ_ONLY_SOCKET_LABEL,
} from '../../../base/formats/labels.ts';
import { isDockerSocketPath } from '../../../base/formats/socket.ts';
import { oneOf } from '../../../base/wire/shape.ts';
import type { SpecMount } from './mounts.ts';
import type { SpecOption } from './option.ts';

/**
 * The container gets the mesh's socket where it mounts Docker's. Each deploy writes this label, so a service
 * that was stored without it keeps the engine's socket (rule A1).
 */
export const meshSocketOption: SpecOption<'true' | 'read-only'> = {
  key: `TaskTemplate.ContainerSpec.Labels.${MESH_DOCKER_SOCKET_LABEL}`,
  check: oneOf('true', 'read-only'),
  toDocker: () => ({}),
  name: 'mesh_socket',
};

/** Makes the socket read-only (rule A3). The label `shoal.mesh-socket` repeats the value `read-only`. */
export const readOnlySocketOption: SpecOption<'read-only'> = {
  key: `TaskTemplate.ContainerSpec.Labels.${READ_ONLY_SOCKET_LABEL}`,
  check: oneOf('read-only'),
  toDocker: () => ({}),
  name: 'read_only_socket',
};

export const asksReadOnlySocket = (labels: Record<string, string> | undefined): boolean =>
  labels?.[READ_ONLY_SOCKET_LABEL] !== undefined;

export function rawMountsOf(spec: ServiceSpec): SpecMount[] {
  // Nothing has checked the mounts of a specification from a backup.
  const given: unknown = Object(spec.TaskTemplate.ContainerSpec)['Mounts'];
  return Array.isArray(given) ? given.filter((mount) => typeof mount === 'object' && mount !== null) : [];
}

export const isDockerSocket = (mount: SpecMount): boolean =>
  mount.Type === 'bind' && isDockerSocketPath(mount.Source);

/** True if the containers get the read-only socket, by the label or by `:ro`. */
export const hasReadOnlySocket = (labels: Record<string, string> | undefined): boolean =>
  asksReadOnlySocket(labels) || labels?.[MESH_DOCKER_SOCKET_LABEL] === 'read-only';

/** True if `:ro` is all that the service says about its socket. */
export function mountsSocketReadOnly(spec: ServiceSpec): boolean {
  const { Labels } = spec.TaskTemplate.ContainerSpec;
  const sockets = rawMountsOf(spec).filter(isDockerSocket);
  const hasChosen = asksReadOnlySocket(Labels) || Labels?.[ENGINE_SOCKET_LABEL] === 'true';
  return !hasChosen && sockets.length > 0 && sockets.every((mount) => 'ReadOnly' in mount && mount.ReadOnly);
}

/** True for a service that was stored while `:ro` still gave full access. */
export const hasFullSocketDespiteMount = (spec: ServiceSpec): boolean =>
  mountsSocketReadOnly(spec) && !hasReadOnlySocket(spec.TaskTemplate.ContainerSpec.Labels);

/** Sets or removes the label in a checked specification. `keepsFull`: `:ro` takes nothing away. */
export function withMeshSocketLabel(spec: ServiceSpec, keepsFull = false): ServiceSpec {
  const container = spec.TaskTemplate.ContainerSpec;
  const { [MESH_DOCKER_SOCKET_LABEL]: held, ...others } = container.Labels ?? {};
  const isWanted = rawMountsOf(spec).some(isDockerSocket) && others[ENGINE_SOCKET_LABEL] !== 'true';
  const byMount = mountsSocketReadOnly(spec) && !keepsFull ? 'read-only' : 'true';
  const wanted = isWanted ? (others[READ_ONLY_SOCKET_LABEL] ?? byMount) : undefined;
  if (wanted === held) return spec;
  const Labels = wanted === undefined ? others : { ...others, [MESH_DOCKER_SOCKET_LABEL]: wanted };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Labels } } };
}
