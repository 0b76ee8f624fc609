/** The tasks of a project's services, seen as Compose sees containers. */
import { type Command, InvalidArgumentError } from 'commander';
import type { ApiEnvelope, ServiceInfo, TaskInfo, TaskState } from '../../../protocol/base/contract/api.ts';
import { CommandError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import type { Project } from './project.ts';

const RUNNING = new Set<TaskState>(['starting', 'running', 'unhealthy', 'stopping']);

/** True if its container runs, healthy or not. */
export const isUp = ({ state, containerId }: TaskInfo): boolean => containerId !== null && RUNNING.has(state);

export const hasExited = ({ state }: TaskInfo): boolean => ['finished', 'failed', 'stopped'].includes(state);

/** Lists the tasks in the order of `services`. `all` includes those that have ended. */
export async function tasksOf(
  context: Context,
  services: readonly ServiceInfo[],
  all?: boolean,
): Promise<ApiEnvelope<TaskInfo[]>> {
  const service = services.map(({ name }) => name).join() || undefined;
  const envelope = await context.call('GET /tasks', { query: { service, all } });
  const data = services.flatMap(({ id }) => envelope.data.filter(({ serviceId }) => serviceId === id));
  return { ...envelope, data };
}

/** As in Compose, only `up` and `run` bring back a service whose containers `rm` has removed. */
export const hasContainers = ({ hasNoContainers }: ServiceInfo): boolean => !hasNoContainers;

export function notDeployed(project: Project, named: readonly string[]): CommandError {
  const what =
    named.length > 0
      ? `the project ${project.stack} has not deployed ${named.join(', ')}`
      : `the project ${project.stack} is not deployed`;
  const up = project.command(['up -d', ...named].join(' '));
  return new CommandError({ code: 'NOT_RUNNING', message: `${what}: run \`${up}\`` });
}

export async function serviceOf(project: Project, name: string): Promise<ServiceInfo> {
  const [service] = await project.deployed([name]);
  if (!service) throw notDeployed(project, [name]);
  return service;
}

/**
 * Replicas have separate volumes, so a command always gets the same one. The tasks of a global service have
 * no numbers.
 */
export const replicaOf = ({ name, mode }: ServiceInfo, index?: number): string =>
  index === undefined && mode.startsWith('global') ? name : `${name}.${index ?? 1}`;

function parseIndex(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new InvalidArgumentError('Expected the number of a replica, from 1.');
  return Number(text);
}

export const withIndex = (command: Command, fallback: string): Command =>
  command.option('--index <number>', `number of the replica (default: ${fallback})`, parseIndex);
