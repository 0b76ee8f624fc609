/** Rolls back a failed deploy that has removed a service, if its successor is down too (rule C94). */

import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { StackRollbackPlan } from '../../../protocol/base/contract/stacks.ts';
import type { ServiceProgress } from '../../../protocol/base/wait/standing.ts';
import { CommandError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { awaitOutcome, type RollbackAdvice } from '../../follow/wait/settle.ts';
import { prepareFinish } from './finish.ts';

const listed = (names: readonly string[], what: string): string =>
  `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} ${what}`;

const returningOf = ({ returns }: StackRollbackPlan): string[] =>
  returns.flatMap(({ service, replaces }) => (replaces ? service : []));

/** Returns null if the rollback brings no removed service back. `name` is what `shoal rollback` takes. */
export function renameLine(plan: StackRollbackPlan, name: string): string | null {
  const returning = returningOf(plan);
  if (returning.length === 0) return null;
  const successors = new Set(plan.returns.flatMap(({ replaces = [] }) => replaces));
  const command = `shoal rollback ${name}${plan.asks.length > 0 ? ' --yes' : ''}`;
  return `${listed(returning, 'down')} until \`${command}\` undoes the rename to ${[...successors].join(', ')}`;
}

/** Returns null if the rollback is left to the user, or was refused. */
export async function undoRename(
  context: Context,
  stack: string,
  plan: StackRollbackPlan,
  results: readonly DeployResult[],
  causes: readonly ServiceProgress[],
): Promise<RollbackAdvice | null> {
  const successors = plan.returns.flatMap(({ replaces = [] }) => replaces);
  const isCreated = (name: string): boolean =>
    results.some(({ service, result }) => service === name && result === 'created');
  if (!plan.isDue || !successors.every(isCreated)) return null;
  if (plan.loses && causes.some(({ name, hasServed }) => hasServed && successors.includes(name))) return null;
  const returning = returningOf(plan);
  context.tell(
    `note: rolling ${stack} back, since ${listed(returning, 'removed')} and nothing has taken over`,
  );
  if (plan.loses) context.tell(`note: this hides ${plan.loses}`);
  try {
    const { data } = await context.call('POST /stacks/:stack/rollback', {
      params: { stack },
      body: { deploy: plan.deploy.number, force: plan.asks.length > 0 },
      query: { waits: true },
    });
    for (const { service, why } of data.stays) context.tell(`note: ${service}: ${why}`);
    const finish = prepareFinish(context, stack, data.services[0]?.result.unfinished);
    const names = data.services.map(({ result }) => result.service);
    const { failure, standings } = await awaitOutcome(context, names, { domains: [] });
    const lines = [...failure, ...(await finish(standings)).failure];
    if (lines.length > 0) return { name: undefined, lines: ['the rollback has failed too', ...lines] };
    const done = `the deploy was rolled back, and ${listed(returning, 'running again')}: correct the file, and deploy again`;
    return { name: undefined, lines: [done] };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    context.tell(`note: the rollback has failed: ${error.message}`);
    return null;
  }
}
