/** Puts the agent's dry run of a change into words. It decides nothing by itself. */

import type { ChangePlan, ServiceChangePlan } from '../../../protocol/base/contract/change-plans.ts';
import type { PlannedTask, UpdateStrategy } from '../../../protocol/base/contract/results.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';

export interface ChangeEffect {
  subject: 'Tasks' | 'Replicas' | 'Order' | 'Downtime' | 'Data' | 'On failure' | 'Result';
  text: string;
  /** requests will fail, work is cut off, or files are left behind */
  hurts?: boolean;
}

const MAX_NAMES = 4;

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

function fateOf({ action, to, why }: PlannedTask): string {
  if (action === 'end') return 'will stop';
  if (to === null) return `will wait: ${why ?? 'no host is free'}`;
  return action === 'create' ? 'will start' : 'will be replaced';
}

const IDLE = {
  stopped: 'It runs again only when you start it.',
  scheduled: 'The change applies from the next run.',
};
const RUN = { finishes: 'The run in progress finishes first.', stops: 'The run in progress is stopped.' };

function tasksEffect({ service, tasks, idle, run }: ServiceChangePlan): ChangeEffect {
  const changing = tasks
    .filter(({ action }) => action !== 'keep')
    .sort((a, b) => a.task.localeCompare(b.task, 'en', { numeric: true }));
  const fates = [...Map.groupBy(changing, fateOf)].map(
    ([fate, some]) => `${shortList([...new Set(some.map(({ task }) => task))], MAX_NAMES)} ${fate}.`,
  );
  if (fates.length === 0) fates.push(`No task of ${service} starts or stops now.`, idle ? IDLE[idle] : '');
  const hurts = run === 'stops' || changing.some(({ action, to }) => action !== 'end' && to === null);
  return { subject: 'Tasks', text: [run && RUN[run], ...fates].filter(Boolean).join(' '), hurts };
}

function replicasEffect({ count, min, max }: NonNullable<ServiceChangePlan['replicas']>): ChangeEffect {
  if (min === undefined || count === 0) return { subject: 'Replicas', text: String(count) };
  const range =
    min === max
      ? 'That leaves no room below the maximum, so the load no longer changes the number.'
      : `The load then decides on ${min} to ${max}.`;
  return { subject: 'Replicas', text: `${count} at first. ${range}` };
}

function downtimeEffect(plan: ServiceChangePlan, isReplacing: boolean): ChangeEffect {
  const { service, serving, replacement, hasHealthCheck } = plan;
  const subject = 'Downtime';
  if (serving.now === 0) return { subject, text: `No task of ${service} is serving now.` };
  if (serving.least === 0) {
    const isLikely = isReplacing && replacement.stopsFirst.every((reason) => reason === 'port');
    const until = isReplacing ? 'until a new container is ready' : 'without tasks';
    return {
      subject,
      text: `${isLikely ? 'Likely' : 'Yes'}: ${service} does not answer ${until}.`,
      hurts: true,
    };
  }
  const unchecked =
    isReplacing &&
    !hasHealthCheck &&
    'Without a health check, new tasks may get requests before they are ready.';
  if (serving.least === serving.now)
    return { subject, text: unchecked ? `Possible. ${unchecked}` : 'None expected.' };
  return {
    subject,
    text: `${serving.least} of ${serving.now} tasks keep serving. ${unchecked || ''}`.trim(),
  };
}

function dataEffect(
  { replacement: { volumes, unnamed }, unmounted, idle }: ServiceChangePlan,
  isReplacing: boolean,
): ChangeEffect {
  const isEmptied = isReplacing && unnamed === 'empty';
  const sentences = [
    volumes.length > 0 && `The data in ${shortList(volumes, MAX_NAMES)} is kept.`,
    unmounted.length > 0 && `The data in ${shortList(unmounted, MAX_NAMES)} is kept, but no longer used.`,
    isEmptied && 'Anonymous volumes are replaced by new ones. The old ones are kept until they are pruned.',
    unnamed && !isEmptied && 'Anonymous volumes keep their files.',
    idle === 'stopped'
      ? 'The containers are kept.'
      : 'Files outside of volumes are lost with the old containers.',
  ];
  return {
    subject: 'Data',
    text: sentences.filter(Boolean).join(' '),
    hurts: isEmptied || unmounted.length > 0,
  };
}

function serviceEffects(plan: ServiceChangePlan): ChangeEffect[] {
  const { tasks, replacement, replicas, isJob, isNewVersion } = plan;
  const replaced = tasks.filter(({ action }) => action === 'replace').length;
  const endsAny = replaced > 0 || tasks.some(({ action }) => action === 'end');
  const effects = [tasksEffect(plan)];
  if (replicas) effects.push(replicasEffect(replicas));
  if (replaced > 0 && !isJob) effects.push({ subject: 'Order', text: orderText(replacement, replaced) });
  if (endsAny && !isJob) effects.push(downtimeEffect(plan, replaced > 0));
  if (endsAny || plan.unmounted.length > 0) effects.push(dataEffect(plan, replaced > 0));
  if (replaced > 0 && isNewVersion && !isJob)
    effects.push({ subject: 'On failure', text: ON_FAILURE[replacement.onFailure] });
  return effects;
}

/**
 * Returns at most one effect for each subject. Of several services it says only what happens to their tasks,
 * and what hurts.
 */
export function changeEffects({ services, mayRebalance = [], results = [] }: ChangePlan): ChangeEffect[] {
  const all = services
    .flatMap(serviceEffects)
    .filter(({ subject, hurts }) => services.length === 1 || subject === 'Tasks' || hurts);
  if (mayRebalance.length > 0) {
    const text = `Tasks of ${shortList(mayRebalance, MAX_NAMES)} may move to this host, to even out the hosts.`;
    all.push({ subject: 'Tasks', text });
  }
  for (const result of results) all.push({ subject: 'Result', ...result });
  if (all.length === 0) return [{ subject: 'Tasks', text: 'No task starts, stops or moves.' }];
  return [...Map.groupBy(all, ({ subject }) => subject)].map(([subject, some]) => ({
    subject,
    text: [...new Set(some.map(({ text }) => text))].join('\n'),
    hurts: some.some(({ hurts }) => hurts),
  }));
}
