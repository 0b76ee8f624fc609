/**
 * A stored specification as Docker's clients read it. Clients send it back whole, and clients written in Go
 * send zero for absent values. So each value whose default is not zero is written out.
 */

import type { ServiceMode, ServiceSpec, TaskTemplate, UpdateConfig } from '../../base/contract/spec.ts';
import {
  ENCLOSED_LABEL,
  INTERNAL_NETWORK_OPTION,
  MESH_DOCKER_SOCKET_LABEL,
  NETWORK_MODE_LABEL,
} from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { DEFAULT_FILE_MODE, fileUses } from '../../model/files/uses.ts';
import { attachmentsOf, networksOf } from '../../model/services/attachments.ts';
import { withoutAutoAssignedPorts } from '../../model/services/chosen-ports.ts';
import { isOnMeshNetwork } from '../../model/services/options/network-mode.ts';
import { concurrencyOf, hasJobMode, isGlobal, portsOf, replicasOf } from '../../model/services/read.ts';
import { withSpecLabels } from '../../model/services/write.ts';
import { BUILT_IN_NETWORKS } from './networks.ts';
import { swarmIdFromName } from './objects.ts';

/** Older clients look for networks beside the task template, newer ones in it. */
export function swarmSpec(state: State, stored: ServiceSpec): ServiceSpec {
  // Each deploy writes this label again, and Terraform would keep trying to remove it.
  const shown = stored.Labels?.[ENCLOSED_LABEL]
    ? withSpecLabels(stored, { [ENCLOSED_LABEL]: undefined })
    : stored;
  const spec = withoutAutoAssignedPorts(shown);
  const attachments = swarmAttachments(state, spec);
  const Networks = attachments.length > 0 ? attachments : undefined;
  const task = swarmTaskTemplate(state, spec.TaskTemplate);
  const { [NETWORK_MODE_LABEL]: mode = '', ...Labels } = task.ContainerSpec.Labels ?? {};
  const ContainerSpec = { ...task.ContainerSpec, ...(BUILT_IN_NETWORKS.includes(mode) && { Labels }) };
  const { Networks: _stored, UpdateConfig, RollbackConfig, ...rest } = spec;
  return {
    ...rest,
    TaskTemplate: { ...task, ContainerSpec, Networks },
    Mode: swarmServiceMode(spec),
    ...(UpdateConfig && { UpdateConfig: swarmUpdateConfig(UpdateConfig) }),
    ...(RollbackConfig && { RollbackConfig: swarmUpdateConfig(RollbackConfig) }),
    ...(Networks && { Networks }),
    EndpointSpec: swarmEndpointSpec(spec),
  };
}

export function swarmTaskTemplate(state: State, task: TaskTemplate): TaskTemplate {
  const files = (['Config', 'Secret'] as const).flatMap((Kind) => {
    const uses = fileUses({ TaskTemplate: task }).filter(({ kind }) => kind === Kind.toLowerCase());
    const shown = uses.map(({ kind, name, place: { Name, UID, GID, Mode = DEFAULT_FILE_MODE } }) => ({
      File: { Name, UID: UID || '0', GID: GID || '0', Mode },
      [`${Kind}ID`]: swarmIdFromName(state, kind, name),
      [`${Kind}Name`]: name,
    }));
    return shown.length > 0 ? [[`${Kind}s`, shown]] : [];
  });
  // Each deploy writes this label again, and Terraform would keep trying to remove it.
  const { [MESH_DOCKER_SOCKET_LABEL]: socket, ...Labels } = task.ContainerSpec.Labels ?? {};
  const ContainerSpec = {
    Isolation: 'default',
    ...task.ContainerSpec,
    ...(socket && { Labels }),
    ...Object.fromEntries(files),
  };
  return { Resources: {}, Placement: {}, ForceUpdate: 0, Runtime: 'container', ...task, ContainerSpec };
}

/**
 * The network of a stack is listed even if the service names none. Otherwise `--network-add` would take the
 * service off it.
 */
export function swarmAttachments(state: State, spec: ServiceSpec): object[] {
  const attachment = (name: string): { Target: string } => ({
    Target: swarmIdFromName(state, 'network', name),
  });
  const mode = spec.TaskTemplate.ContainerSpec.Labels?.[NETWORK_MODE_LABEL] ?? '';
  if (BUILT_IN_NETWORKS.includes(mode)) return [attachment(mode)];
  if (!isOnMeshNetwork(spec)) return [];
  const stack = spec.Labels?.[STACK_LABEL];
  const named = attachmentsOf(spec);
  if (stack && named.length === 0) return networksOf({ spec, stack }).map(attachment);
  return named.map(({ network, aliases, isInternal }) => ({
    ...attachment(network),
    ...(aliases.length > 0 && { Aliases: aliases }),
    ...(isInternal && { DriverOpts: { [INTERNAL_NETWORK_OPTION]: 'true' } }),
  }));
}

export function swarmServiceMode(spec: ServiceSpec): ServiceMode {
  if (isGlobal(spec)) return hasJobMode(spec) ? { GlobalJob: {} } : { Global: {} };
  return hasJobMode(spec)
    ? { ReplicatedJob: { MaxConcurrent: concurrencyOf(spec), TotalCompletions: replicasOf(spec) } }
    : { Replicated: { Replicas: replicasOf(spec) } };
}

export const swarmUpdateConfig = (config: UpdateConfig = {}): UpdateConfig => ({
  Parallelism: 1,
  FailureAction: 'pause',
  MaxFailureRatio: 0,
  Order: 'start-first',
  ...config,
});

export function swarmEndpointSpec(spec: ServiceSpec): NonNullable<ServiceSpec['EndpointSpec']> {
  const Ports = portsOf(spec).map((port) => ({ Protocol: 'tcp', PublishMode: 'ingress', ...port }) as const);
  return { Mode: spec.EndpointSpec?.Mode || 'vip', ...(Ports.length > 0 && { Ports }) };
}

/** Fills in the mesh's defaults for absent values, for `docker service inspect`. */
export const withDefaults = (state: State, spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: templateWithDefaults(state, spec.TaskTemplate),
  UpdateConfig: swarmUpdateConfig(spec.UpdateConfig),
  RollbackConfig: swarmUpdateConfig(spec.RollbackConfig),
});

export const templateWithDefaults = ({ config }: State, task: TaskTemplate): TaskTemplate => ({
  ...task,
  ContainerSpec: { StopGracePeriod: config.tunables.stopGraceMs * 1e6, ...task.ContainerSpec },
  RestartPolicy: { Condition: 'any', MaxAttempts: 0, ...task.RestartPolicy },
});
