import { cleanPath } from '../../contract/folder.ts';
import { ENGINE_SOCKET_LABEL, type ServiceSpec } from '../../contract/spec.ts';
import { oneOf } from '../../wire/shape.ts';
import type { Mount } from './mounts.ts';
import type { Option } from './option.ts';

export const MESH_SOCKET_LABEL = 'shoal.mesh-socket';

/**
 * The container gets the mesh's socket where it mounts Docker's. Each deploy writes this label, so a service that was stored without it
 * keeps the engine's socket (rule A1).
 */
export const meshSocket: Option<'true'> = {
  key: `TaskTemplate.ContainerSpec.Labels.${MESH_SOCKET_LABEL}`,
  check: oneOf('true'),
  toDocker: () => ({}),
  needs: 'mesh_socket',
};

export const isDockerSocket = (mount: Mount): boolean =>
  mount.Type === 'bind' && /^(\/var)?\/run\/docker\.sock$/.test(cleanPath(mount.Source));

/** Sets or removes the label in a checked specification. */
export function withMeshSocket(spec: ServiceSpec): ServiceSpec {
  const container = spec.TaskTemplate.ContainerSpec;
  const { [MESH_SOCKET_LABEL]: held, ...others } = container.Labels ?? {};
  const mounts: Mount[] = Object(container)['Mounts'] ?? [];
  const isWanted = mounts.some(isDockerSocket) && others[ENGINE_SOCKET_LABEL] !== 'true';
  if (isWanted === (held !== undefined)) return spec;
  const Labels = isWanted ? { ...others, [MESH_SOCKET_LABEL]: 'true' } : others;
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Labels } } };
}
