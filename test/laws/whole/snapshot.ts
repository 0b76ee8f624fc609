/** Describes a mesh at rest in lines that name no host, address or id, so that two meshes can be compared. */

import { swarmService } from '../../../protocol/views/swarm/services.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { type Mesh, stateOf } from '../../../sim/mesh/mesh.ts';
import { type OpenAddress, openAddresses, passwordOf, reaches, type Task, tasksAround } from './clients.ts';

export const NO_ANSWER = 'does not answer';
const NAMES = { db: 'db', pg: 'db', postgres: 'db', cache: 'cache' };

function addressLines({ address, targets, isPrivate, options }: OpenAddress): string[] {
  if (targets.every(({ task }) => !task)) return [`${address} ${NO_ANSWER}`];
  const how = `${address} (${[isPrivate ? 'private' : 'public', ...options].join(', ')})`;
  return targets.map(({ task, port }) => `${how} leads to ${task?.plan.image ?? 'nothing'} at ${port}`);
}

function taskLines(mesh: Mesh, task: Task): string[] {
  const { image, volumes = [] } = task.plan;
  const lines = [
    `${image} runs with password [${passwordOf(task)}] and [${volumes.map(({ name }) => name)}]`,
  ];
  for (const [name, server] of Object.entries(NAMES))
    if (reaches(mesh, task, name, server)) lines.push(`${image} reaches ${name}`);
  if (task.host.net.plan?.metricsReaders?.includes(task.seen.address!)) lines.push(`${image} reads metrics`);
  return lines;
}

/** What a client of Docker's API reads. */
function serviceLines(host: Host): string[] {
  const state = stateOf(host);
  return [...state.services.values()].flatMap((service) => {
    const { Labels = {}, UpdateConfig, EndpointSpec, TaskTemplate } = swarmService(state, service).Spec;
    const { Placement, Resources, ContainerSpec } = TaskTemplate;
    const settings = {
      ...Labels,
      UpdateConfig,
      EndpointSpec,
      Placement,
      Resources,
      mounts: ContainerSpec['Mounts'],
    };
    return Object.entries(settings).map(([key, value]) => `${service.name} has ${key} ${sortedJson(value)}`);
  });
}

function sortedJson(value: unknown): string {
  const sorted = (_key: string, part: unknown): unknown =>
    part?.constructor === Object ? Object.fromEntries(Object.entries(part).sort()) : part;
  return JSON.stringify(value, sorted);
}

export function snapshotOf(mesh: Mesh, host: Host): string[] {
  const lines = [
    ...openAddresses(mesh, host).flatMap(addressLines),
    ...tasksAround(mesh, host).flatMap((task) => taskLines(mesh, task)),
    ...serviceLines(host),
  ];
  return [...new Set(lines)].sort();
}
