/** Groups services by stack, and shows the table of stacks. */
import type { ApiEnvelope, ServiceInfo } from '../../../protocol/base/contract/api.ts';
import { isFailedJobResult } from '../../../protocol/base/words/job-words.ts';
import { count } from '../../base/output/output.ts';
import { table } from '../../base/output/table.ts';
import { type Context, show } from '../../connection/context.ts';

export interface Stack {
  name: string;
  services: number;
  running: number;
  desired: number;
  /** only with stopped services: their number */
  stopped?: number;
  /** only for a clone: the original stack */
  cloneOf?: string;
  /** only for a stack with `--expires`: ISO time of its removal */
  expiresAt?: string;
  /** only with scheduled jobs: their number, and how many of them have failed in their last run */
  jobs?: { scheduled: number; failed: number };
}

/** `shop_web` -> `web` */
export const shortNameOf = ({ name, stack }: ServiceInfo): string => name.replace(`${stack}_`, '');

export const stacksOf = (services: readonly ServiceInfo[]): Stack[] => {
  const stacks = new Map<string, Stack>();
  for (const {
    stack: name,
    running,
    desired,
    schedule,
    lastResult,
    cloneOf,
    stopped,
    expiresAt,
  } of services) {
    if (name === null) continue;
    const stack = stacks.get(name) ?? { name, services: 0, running: 0, desired: 0 };
    const { scheduled, failed } = stack.jobs ?? { scheduled: 0, failed: 0 };
    stacks.set(name, {
      ...stack,
      services: stack.services + 1,
      running: stack.running + running,
      desired: stack.desired + desired,
      ...(stopped && { stopped: (stack.stopped ?? 0) + 1 }),
      ...(cloneOf !== undefined && { cloneOf }),
      ...(expiresAt !== undefined && { expiresAt }),
      ...(schedule !== undefined && {
        jobs: { scheduled: scheduled + 1, failed: failed + Number(isFailedJobResult(lastResult)) },
      }),
    });
  }
  return [...stacks.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
};

const runningText = ({ running, desired, services, stopped }: Stack): string =>
  stopped === services
    ? 'stopped'
    : `${running}/${desired}${stopped ? `, ${count(stopped, 'service')} stopped` : ''}`;

const jobsText = ({ jobs }: Stack): string =>
  jobs ? `${jobs.scheduled} scheduled${jobs.failed > 0 ? `, ${jobs.failed} failed` : ''}` : '';

export function showStacks(context: Context, envelope: ApiEnvelope<Stack[]>): void {
  show(context, envelope, (stacks) => {
    const rows = stacks.map((stack) => [
      stack.cloneOf === undefined ? stack.name : `${stack.name} (clone of ${stack.cloneOf})`,
      String(stack.services),
      runningText(stack) + (stack.expiresAt ? `, expires on ${stack.expiresAt.slice(0, 10)}` : ''),
      jobsText(stack),
    ]);
    return table(
      ['name', 'services', 'running', ...(stacks.some(({ jobs }) => jobs) ? ['jobs'] : [])],
      rows,
      context.style,
    );
  });
}
