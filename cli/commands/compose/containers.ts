/** Describes tasks with the keys and values that Compose has for containers. */
import type { ServiceDetail, ServiceInfo, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { PORT_ADDRESSES_LABEL } from '../../../protocol/base/formats/labels.ts';
import { shortNameOf } from '../../actions/services/stacks.ts';
import type { Context } from '../../connection/context.ts';
import { hasExited, isUp } from './tasks.ts';

interface Publisher {
  URL: string;
  TargetPort: number;
  PublishedPort: number;
  Protocol: string;
}

const SHORT_ID_LENGTH = 12;

export const detailOf = async (context: Context, { id }: ServiceInfo): Promise<ServiceDetail> =>
  (await context.call('GET /services/:service', { params: { service: id } })).data;

export const addressOf = ({ URL, PublishedPort }: Publisher): string =>
  `${URL.includes(':') ? `[${URL}]` : URL}:${PublishedPort}`;

export function publishersOf(task: TaskInfo, { spec }: ServiceDetail): Publisher[] {
  const bound = spec.TaskTemplate.ContainerSpec.Labels?.[PORT_ADDRESSES_LABEL]?.split(',') ?? [];
  return task.ports.map((text) => {
    const [published, target, Protocol = 'tcp'] = text.split(/->|\//);
    const form = new RegExp(`^\\[?(.+?)\\]?:(?:${published}|0?):${target}/${Protocol}$`);
    const [URL = '0.0.0.0'] = bound.flatMap((one) => form.exec(one)?.[1] ?? []);
    return { URL, TargetPort: Number(target), PublishedPort: Number(published), Protocol };
  });
}

export function stateOf(task: TaskInfo): 'running' | 'restarting' | 'exited' | 'created' {
  if (isUp(task)) return 'running';
  if (task.state === 'failed' && typeof task.exitCode !== 'number') return 'restarting';
  return hasExited(task) ? 'exited' : 'created';
}

function healthOf(task: TaskInfo): string {
  if (!task.hasHealthCheck || !isUp(task) || task.state === 'stopping') return '';
  return task.state === 'running' ? 'healthy' : task.state;
}

function statusOf(task: TaskInfo): string {
  const health = healthOf(task).replace('starting', 'health: starting');
  const code = task.exitCode ?? task.stopCode;
  const texts = {
    running: health ? `Up (${health})` : 'Up',
    exited: code === undefined ? 'Exited' : `Exited (${code})`,
    restarting: 'Restarting',
    created: 'Created',
  };
  return texts[stateOf(task)];
}

/** A line of `ps --format json`. Only `Host` is no key of Compose. */
export function containerOf(task: TaskInfo, service: ServiceDetail, hasShortId: boolean) {
  const Publishers = isUp(task) ? publishersOf(task, service) : [];
  return {
    ExitCode: task.exitCode ?? task.stopCode ?? 0,
    Health: healthOf(task),
    Host: task.host ?? '',
    ID: task.containerId?.slice(0, hasShortId ? SHORT_ID_LENGTH : undefined) ?? '',
    Image: task.image,
    Name: task.name,
    Names: task.name,
    Networks: service.networks.join(),
    Ports: Publishers.map((one) => `${addressOf(one)}->${one.TargetPort}/${one.Protocol}`).join(', '),
    Project: service.stack,
    Publishers,
    Service: shortNameOf(service),
    State: stateOf(task),
    Status: statusOf(task),
  };
}
