/** Says what a change of a service will do: in which order, with what downtime, and to its data. */

import type { ServiceInfo, TaskInfo } from '../../../../protocol/base/contract/api.ts';
import type { UpdateStrategy } from '../../../../protocol/base/contract/results.ts';
import { durationText } from '../../../../protocol/base/text/duration-text.ts';
import { count, listed } from '../parts/words.ts';

export interface Effect {
  subject: 'Order' | 'Downtime' | 'Data' | 'On failure' | 'Dependants';
  text: string;
  /** requests will fail, or files are left behind */
  hurts?: boolean;
}

export const hasJobMode = ({ mode }: ServiceInfo): boolean => mode.endsWith('-job');
export const isGlobal = ({ mode }: ServiceInfo): boolean => mode.startsWith('global');

const REASONS: Record<UpdateStrategy['stopsFirst'][number], string> = {
  data: 'both would write the same data',
  job: 'a job must not run twice at once',
  order: 'the service is set to stop-first',
  host: 'both would use the network or a device of the host',
  port: 'both need the same port of the host',
  'no-requests': 'it takes no requests',
};

export const ON_FAILURE: Record<UpdateStrategy['onFailure'], string> = {
  wait: 'The update pauses at a task that fails, and continues if that task recovers.',
  pause: 'The update stops at a task that fails. Tasks that it has not reached keep their version.',
  continue: 'The update continues, even if new tasks fail.',
  rollback:
    'The deploy is undone: the service rolls back to its current version automatically, unless the new one may have changed its data.',
};

export function orderText(
  { stopsFirst: [reason], parallelism, delayMs }: UpdateStrategy,
  tasks: number,
): string {
  const each = reason
    ? `The old container stops before the new one starts, since ${REASONS[reason]}.`
    : 'The new container starts first, and the old one stops once the new one is ready.';
  if (tasks < 2) return each;
  if (parallelism === null || parallelism >= tasks) return `All ${tasks} tasks at once. ${each}`;
  const pause = delayMs >= 1000 ? `, with a pause of ${durationText(delayMs)}` : '';
  return `${parallelism === 1 ? 'One task' : `${parallelism} tasks`} at a time${pause}. ${each}`;
}

function downtime(service: ServiceInfo, tasks: readonly TaskInfo[], how: UpdateStrategy): Effect {
  const { name, running } = service;
  const subject = 'Downtime';
  if (running === 0) return { subject, text: `No task of ${name} is serving now.` };
  const left = running - (how.parallelism ?? running);
  if (how.stopsFirst.length > 0 && left <= 0) {
    const isPort = how.stopsFirst.every((reason) => reason === 'port');
    const text = `${isPort ? 'Likely' : 'Yes'}: ${name} does not answer until a new container is ready.`;
    return { subject, text, hurts: true };
  }
  const checked = tasks.some(({ hasHealthCheck }) => hasHealthCheck);
  const unchecked = 'Without a health check, new tasks may get requests before they are ready.';
  if (how.stopsFirst.length === 0)
    return { subject, text: checked ? 'None expected.' : `Possible. ${unchecked}` };
  return {
    subject,
    text: `${left} of ${running} tasks keep serving meanwhile.${checked ? '' : ` ${unchecked}`}`,
  };
}

const OUTSIDE = 'Files outside of volumes are lost with the old container.';

function data({ volumes, unnamed }: UpdateStrategy): Effect {
  const named = volumes.length > 0 ? `The data in ${listed(volumes)} is kept. ` : '';
  if (unnamed !== 'empty')
    return {
      subject: 'Data',
      text: `${named}${unnamed ? 'Anonymous volumes keep their files. ' : ''}${OUTSIDE}`,
    };
  const text = `${named}Anonymous volumes are replaced by new ones. The old ones are kept until they are pruned.`;
  return { subject: 'Data', text, hurts: true };
}

function dependants({ name }: ServiceInfo, all: readonly ServiceInfo[]): Effect[] {
  const names = all
    .filter(({ dependsOn }) => dependsOn.some(({ service, restart }) => restart && service === name))
    .map((other) => other.name);
  if (names.length === 0) return [];
  return [{ subject: 'Dependants', text: `${listed(names)} will restart afterwards, as set in depends_on.` }];
}

export interface Subject {
  service: ServiceInfo;
  tasks: readonly TaskInfo[];
  /** all services of the mesh */
  all: readonly ServiceInfo[];
}

export function releaseEffects({ service, tasks, all }: Subject, how: UpdateStrategy): Effect[] {
  const others = dependants(service, all);
  if (service.desired === 0)
    return [
      { subject: 'Order', text: 'The service has no tasks. Tasks that start later will use this version.' },
      ...others,
    ];
  if (hasJobMode(service)) {
    const text = 'The job starts over. A run that is in progress is stopped first.';
    return [{ subject: 'Order', text }, data(how), ...others];
  }
  return [
    { subject: 'Order', text: orderText(how, service.desired) },
    downtime(service, tasks, how),
    data(how),
    { subject: 'On failure', text: ON_FAILURE[how.onFailure] },
    ...others,
  ];
}

/** `now` is the replacement info of the current version, which names the volumes that are mounted now. */
export function rollbackEffects(subject: Subject, how: UpdateStrategy, now: UpdateStrategy): Effect[] {
  const dropped = now.volumes.filter((volume) => !how.volumes.includes(volume));
  const left =
    dropped.length > 0
      ? ` This version does not mount ${listed(dropped)}, whose data is kept but not used.`
      : '';
  const hasData = how.volumes.length > 0 || how.unnamed === 'kept';
  const unrestored = hasData
    ? ' A rollback does not restore data: the previous version runs with the data that the current one wrote.'
    : '';
  return releaseEffects(subject, how).map((effect) =>
    effect.subject === 'Data'
      ? { ...effect, text: `${effect.text}${unrestored}${left}`, hurts: effect.hurts === true || left !== '' }
      : effect,
  );
}

/** A restart takes one task at a time whatever `update_config` says, and always hands volumes over. */
export function restartEffects(
  { service, tasks }: Subject,
  update: UpdateStrategy,
  amount: number,
): Effect[] {
  const stopsFirst = update.unnamed ? ['data' as const] : update.stopsFirst;
  const how: UpdateStrategy = {
    ...update,
    stopsFirst,
    parallelism: 1,
    delayMs: 0,
    unnamed: update.unnamed && 'kept',
  };
  const stay = amount > 1 ? ' Keep this tab open until the last task has restarted.' : '';
  return [
    { subject: 'Order', text: orderText(how, amount) + stay },
    downtime(service, tasks, how),
    data(how),
  ];
}

export function scaleEffects(
  { service }: Subject,
  { volumes, unnamed }: UpdateStrategy,
  replicas: number,
): Effect[] {
  const { name, desired, autoscale } = service;
  if (autoscale && replicas > 0 && replicas <= desired)
    return [
      {
        subject: 'Order',
        text: `No task starts or stops now. The load decides how many run, but at least ${replicas}.`,
      },
    ];
  const hasData = volumes.length > 0 || unnamed !== null;
  if (replicas > desired) {
    const text = `${count(replicas - desired, 'new task')} will start on the most suitable hosts. Existing tasks are not affected.`;
    const empty =
      'Each new task starts with its own empty volume, unless that replica already has one or all replicas share one.';
    return [{ subject: 'Order', text }, ...(hasData ? [{ subject: 'Data' as const, text: empty }] : [])];
  }
  const ending =
    desired - replicas === 1 ? `${name}.${desired}` : `${name}.${replicas + 1} to ${name}.${desired}`;
  const down: Effect =
    replicas === 0
      ? {
          subject: 'Downtime',
          text: `Yes: ${name} does not answer until it is scaled up again.`,
          hurts: true,
        }
      : { subject: 'Downtime', text: `${count(replicas, 'task')} will remain.` };
  const kept = hasData ? 'Volumes are kept, and tasks use them again when the service is scaled up. ' : '';
  const mayWait = replicas > 0 && service.running < desired && !hasJobMode(service);
  const wait = mayWait ? ' A task that is serving may stay until the remaining ones are ready.' : '';
  return [
    { subject: 'Order', text: `${ending} will get no more requests, and then stop.${wait}` },
    ...(hasJobMode(service) ? [] : [down]),
    { subject: 'Data', text: `${kept}Files outside of volumes are lost with the containers.` },
  ];
}
