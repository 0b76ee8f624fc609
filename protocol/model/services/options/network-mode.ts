import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { NETWORK_MODE_LABEL } from '../../../base/formats/labels.ts';
import { oneOf } from '../../../base/wire/shape.ts';
import { containerJoins } from './joins.ts';
import type { SpecOption } from './option.ts';

/** Selects another network than the overlay network: the host's network, Docker's default bridge, or none. */
export const networkModeOption: SpecOption<'host' | 'bridge' | 'none'> = {
  key: `TaskTemplate.ContainerSpec.Labels.${NETWORK_MODE_LABEL}`,
  check: oneOf('host', 'bridge', 'none'),
  toDocker: (NetworkMode) => ({ HostConfig: { NetworkMode } }),
  name: 'network_mode',
  reach: { of: (mode) => (mode === 'none' ? 'stack' : mode === 'bridge' ? 'mesh' : 'host') },
};

const modeOf = ({ TaskTemplate }: ServiceSpec): string | undefined =>
  TaskTemplate.ContainerSpec.Labels?.[NETWORK_MODE_LABEL];

/** Returns true if containers of the service get an address of their own on the overlay network. */
export const isOnMeshNetwork = (spec: ServiceSpec): boolean =>
  modeOf(spec) === undefined && !containerJoins(spec).some(({ part }) => part === 'network');

/** True for the networks `host`, `bridge` and `none`. */
export const hasNetworkMode = (spec: ServiceSpec): boolean => modeOf(spec) !== undefined;

export const hasNoNetwork = (spec: ServiceSpec): boolean => modeOf(spec) === 'none';

export const isOnHostNetwork = (spec: ServiceSpec): boolean => modeOf(spec) === 'host';
