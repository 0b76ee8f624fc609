/** `shoal restore --from ADDRESS`: shows the plan, asks, and brings a whole mesh back. */
import type { RestoredMesh } from '../../../protocol/base/contract/recover.ts';
import { EXIT, UsageError } from '../../base/failure.ts';
import { count } from '../../base/output/output.ts';
import { ask } from '../../connection/confirm.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { showOperation } from '../../follow/operation.ts';
import { type ChoiceOptions, readChoice } from './choice.ts';
import { hasMissing, restoredNames, showItems } from './items.ts';

export interface MeshOptions extends ChoiceOptions {
  host?: string[];
  users?: boolean;
  force?: boolean;
  yes?: boolean;
  dryRun?: boolean;
}

function questionOf({ items, answersAt }: RestoredMesh, force = false): string {
  const users = restoredNames(items, 'user');
  const names = restoredNames(items, 'domain');
  const list = new Intl.ListFormat('en');
  const parts = [`Restore ${count(restoredNames(items, 'stack').length, 'stack')}`];
  if (users.length > 0) parts.push(`admit the ${users.length > 1 ? 'users' : 'user'} ${list.format(users)}`);
  if (names.length > 0) parts.push(`take ${count(names.length, 'DNS name')}`);
  const what = list.format(parts);
  if (answersAt === null) return `${what}? The old mesh must be off.`;
  const answers = `The old mesh has answered at ${answersAt}`;
  return force
    ? `${what}? ${answers}, and keeps the writes since its backup.`
    : `${what} as a rehearsal? ${answers}. Services and jobs will run here too, with their real secrets.`;
}

export async function restoreMesh(context: Context, options: MeshOptions): Promise<number> {
  const { host: hosts, users, force, yes, dryRun = false } = options;
  const { from, atMs } = await readChoice(context, options);
  if (!from) throw new UsageError('specify a stack, or --from ADDRESS to restore everything');
  const send = (more: { dryRun?: boolean; answersAt?: string | null }) => {
    const body = { from, atMs, hosts, users, force, ...more };
    return showOperation(context, context.operation('POST /repository/restore', { body }), {
      cancels: () => true,
    });
  };
  const plan = dryRun || yes ? null : (await send({ dryRun: true })).data;
  if (plan) {
    showItems(context, plan, true);
    if (!(await ask(context, `restores everything in ${from.to}`, questionOf(plan, force))))
      return EXIT.failed;
  }
  const answer = await send({ dryRun, answersAt: plan?.answersAt });
  const { items, answersAt } = answer.data;
  if (context.json) sayJson(context, { ...answer, dryRun });
  showItems(context, answer.data, dryRun);
  if (answersAt !== null && !force)
    context.tell(
      `the old mesh has answered at ${answersAt}, so this is a rehearsal that takes no DNS name and writes no backup: add --force to replace the old mesh`,
    );
  return hasMissing(items) ? EXIT.failed : EXIT.done;
}
