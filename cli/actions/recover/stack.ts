/** `shoal restore STACK`: brings back what a stack has lost, or takes all of it back in time. */
import type { RepoRestoreItem } from '../../../protocol/base/contract/recover.ts';
import { EXIT } from '../../base/failure.ts';
import { ask } from '../../connection/confirm.ts';
import { type Context, sayJson, tellFreshness } from '../../connection/context.ts';
import { showOperation } from '../../follow/operation.ts';
import { type ReleaseOptions, settle } from '../../follow/wait/settle.ts';
import { type ChoiceOptions, readChoice } from './choice.ts';
import { hasMissing, restoredNames, showItems, tellItemNotes } from './items.ts';

export interface StackOptions extends ChoiceOptions, ReleaseOptions {
  keepData?: boolean;
  resume?: boolean;
  overwrite?: boolean;
  yes?: boolean;
  host?: string[];
  dryRun?: boolean;
}

/** Reports that the stack keeps its current data, if it does. Returns true if that counts as a failure. */
function tellKept(
  context: Context,
  stack: string,
  items: readonly RepoRestoreItem[],
  { at, dryRun }: StackOptions,
): boolean {
  // A dry run lists every image, without looking whether it is missing.
  const isIdle = items.every(({ type, result }) => result !== 'restored' || (dryRun && type === 'image'));
  const keepsData =
    items.some(({ type }) => type === 'volume') && restoredNames(items, 'volume').length === 0;
  if (!isIdle && !keepsData) return false;
  // A user who gives a time expects the data of that time.
  const hasFailed = isIdle || at !== undefined;
  const was = dryRun ? 'would be' : 'was';
  const what = isIdle
    ? `nothing ${was} restored, since nothing is missing`
    : `no data ${was} restored, since no volume is missing`;
  context.tell(
    `${hasFailed ? 'shoal' : 'note'}: ${what}: add --overwrite to take ${stack} back to the backup`,
  );
  return hasFailed;
}

export async function restoreStack(context: Context, stack: string, options: StackOptions): Promise<number> {
  const { keepData = false, resume, overwrite, host: hosts = [], dryRun = false, detach = false } = options;
  const choice = await readChoice(context, options);
  function send(isPlan: boolean) {
    const body = { ...choice, keepData, resume, overwrite, hosts, dryRun: isPlan };
    const lines = context.operation('POST /stacks/:stack/restore', { params: { stack }, body });
    return showOperation(context, lines, { cancels: () => true });
  }
  const isAsked = overwrite && !dryRun && !options.yes;
  if (isAsked) {
    const { data: plan } = await send(true);
    showItems(context, plan, true);
    const moment = plan.dataAt ?? plan.at;
    const question = `Stop ${stack}, and take its data and services back to ${moment}? The current data is set aside.`;
    if (!(await ask(context, `takes ${stack} back to ${moment}`, question))) return EXIT.failed;
    // The time of the data also tells apart two meshes that began a backup in the same second.
    if (choice.atMs !== Date.parse(moment)) choice.atMs = Date.parse(plan.at);
  }
  const answer = await send(dryRun);
  const { services, ...data } = answer.data;
  if (dryRun && !context.json) context.say(`the backup of ${stack} is from ${data.dataAt ?? data.at}`);
  // The table of the plan has just been shown.
  if (isAsked && !hasMissing(data.items)) tellItemNotes(context, data);
  else showItems(context, data, dryRun);
  if (!context.json) tellFreshness(context, answer.freshness);
  const isShort = resume && !hasMissing(data.items) && tellKept(context, stack, data.items, options);
  const hasFailed = hasMissing(data.items) || isShort;
  if (!hasFailed && !dryRun && !detach)
    return settle(context, services, { ...options, scope: { domains: [] } }, { ...answer, data });
  if (context.json) sayJson(context, { ...answer, data, dryRun });
  return hasFailed ? EXIT.failed : EXIT.done;
}
