/** `shoal deploy --dry-run`: shows what a deploy would do to services and tasks. */
import type { DeployPlan, Difference, PlannedTask } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { EXIT } from '../../base/failure.ts';
import { oneLine, type Style } from '../../base/output/output.ts';
import { table } from '../../base/output/table.ts';
import { type Context, show } from '../../connection/context.ts';

const ACTIONS: Readonly<Record<PlannedTask['action'], string>> = {
  create: 'created',
  replace: 'replaced',
  keep: 'left alone',
  end: 'ended',
};

const differenceText = ({ key, before, after }: Difference): string =>
  `  ${key}: ${before ?? '(none)'} -> ${after ?? '(none)'}`;

const servicesText = (plans: readonly DeployPlan[]): string =>
  plans
    .flatMap(({ service, result, differences, notes = [] }) => [
      `${service}: ${result === 'unchanged' ? 'left alone' : result}`,
      ...differences.map(differenceText),
      ...notes.map((note) => `  note: ${note}`),
    ])
    .map((line) => `${/^ */.exec(line)?.[0] ?? ''}${oneLine(line)}`)
    .join('\n');

const placeText = ({ action, from, to }: PlannedTask): string => {
  if (action === 'create' || from === to) return to ?? '-';
  return action === 'end' ? (from ?? '-') : `${from ?? '-'} -> ${to ?? '-'}`;
};

const tasksText = (tasks: readonly PlannedTask[], style: Style): string =>
  table(
    ['task', 'would be', 'host', 'reason'],
    tasks.map((task) => [task.task, ACTIONS[task.action], placeText(task), task.why ?? '']),
    style,
  );

export const planText = (plans: readonly DeployPlan[], style: Style): string => {
  const tasks = plans.flatMap((plan) => plan.tasks);
  const parts = [servicesText(plans), ...(tasks.length > 0 ? [tasksText(tasks, style)] : [])];
  return [...parts, 'This is a dry run: nothing was changed.'].join('\n\n');
};

/** Ends with 1 if a task would find no host, as the deploy itself would. */
export const showPlan = async (
  context: Context,
  body: { stack?: string; services: ServiceSpec[]; prune?: boolean },
): Promise<number> => {
  const envelope = await context.call('POST /deploy/plan', { body });
  show(context, envelope, (plans) => planText(plans, context.style));
  const isPlaced = ({ action, to }: PlannedTask): boolean => action === 'end' || to !== null;
  return envelope.data.every(({ tasks }) => tasks.every(isPlaced)) ? EXIT.done : EXIT.failed;
};
