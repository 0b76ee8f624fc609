/** Shows where the data of a clone or drill has come from. */
import type { CloneResult } from '../../protocol/base/contract/clones.ts';
import { oneLine } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import type { Context } from '../connection/context.ts';

export function tellClone(
  context: Context,
  { volumes, notes }: Pick<CloneResult, 'volumes' | 'notes'>,
): void {
  const rows = volumes.map(({ of, name, from, host, takenAt }) => [
    of,
    name,
    from,
    host,
    `${takenAt.slice(0, 19)}Z`,
  ]);
  if (rows.length > 0) context.say(table(['volume', 'copy', 'from', 'host', 'taken'], rows, context.style));
  for (const note of notes) context.tell(`note: ${oneLine(note)}`);
}
