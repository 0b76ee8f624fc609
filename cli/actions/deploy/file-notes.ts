/** Prints the notes about the compose files of a deploy. */
import { placeOf } from '../../compose/read/position.ts';
import type { Remark } from '../../compose/report.ts';
import type { Context } from '../../connection/context.ts';
import type { Details } from '../../connection/details.ts';

const serviceOf = ({ key }: Remark): string | undefined => /^services\.([^.]+)\./.exec(key)?.[1];

const kindOf = ({ key, message }: Remark): string => `${key.replace(/^services\.[^.]+\./, '.')} ${message}`;

/** Names the other services that a note applies to, or the other keys if those differ. */
function othersIn(alike: readonly Remark[]): string[] {
  const isOneKind = new Set(alike.map(kindOf)).size === 1;
  const names = alike.flatMap((note) => (isOneKind ? (serviceOf(note) ?? []) : note.key));
  return [...new Set(names)].slice(1);
}

/** Prints each kind of note once, at its first place. The brief output also has only one note for each unset variable. */
export function tellFileNotes(context: Context, details: Details, notes: readonly Remark[]): void {
  const groups = Map.groupBy(notes, (note) => (details.isHolding() && note.variable) || kindOf(note));
  for (const alike of groups.values()) {
    const { at, key, message } = alike[0]!;
    const others = othersIn(alike);
    const line = `note: ${placeOf(at)}: ${key}: ${message}${others.length > 0 ? ` (also ${others.join(', ')})` : ''}`;
    if (alike.every(({ isInfo }) => isInfo)) details.tell(line);
    else context.tell(line);
  }
}
