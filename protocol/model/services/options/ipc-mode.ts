import { IPC_LABEL } from '../../../base/formats/labels.ts';
import { oneOf } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/**
 * The container shares memory with the host, with other containers, or with nobody. Containers of another
 * service can join only a `shareable` one.
 */
export const ipcModeOption: SpecOption<'host' | 'private' | 'shareable' | 'none'> = {
  key: `TaskTemplate.ContainerSpec.Labels.${IPC_LABEL}`,
  check: oneOf('host', 'private', 'shareable', 'none'),
  toDocker: (IpcMode) => ({ HostConfig: { IpcMode } }),
  name: 'ipc',
  reach: { of: (mode) => (mode === 'host' ? 'host' : 'stack') },
};
