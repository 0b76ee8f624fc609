/** Shows what a restore from a repository has done, or would do. */
import type { RepoRestoreItem, RestoredStack } from '../../../protocol/base/contract/recover.ts';
import { oneLine } from '../../base/output/output.ts';
import { table } from '../../base/output/table.ts';
import type { Context } from '../../connection/context.ts';

export const hasMissing = (items: readonly RepoRestoreItem[]): boolean =>
  items.some(({ result }) => result === 'missing');

export const restoredNames = (items: readonly RepoRestoreItem[], wanted: string): string[] =>
  items.flatMap(({ type, name, result }) => (type === wanted && result === 'restored' ? name : []));

export function tellItemNotes(context: Context, { notes }: Pick<RestoredStack, 'notes'>): void {
  if (!context.json) for (const note of notes) context.tell(`note: ${oneLine(note)}`);
}

export function showItems(
  context: Context,
  { items, notes }: Pick<RestoredStack, 'items' | 'notes'>,
  dryRun: boolean,
): void {
  if (context.json) return;
  const { style } = context;
  const rows = items.map(({ type, name, result, detail }) => {
    const text = dryRun && (result === 'restored' || result === 'removed') ? `would be ${result}` : result;
    return [type, name, result === 'missing' ? { text, paint: style.bad } : text, detail ?? ''];
  });
  context.say(table(['type', 'name', 'result', 'what'], rows, style));
  tellItemNotes(context, { notes });
  const missing = items.filter(({ result }) => result === 'missing').length;
  if (missing > 0)
    context.tell(`${missing} of ${items.length} not restored yet: follow the advice in the table`);
}
