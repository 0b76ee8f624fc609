/** The difference between two versions of a long list, of which few entries change at a time. */

import { sameValue } from './wire/same.ts';

export type ListEdit<T> = { keep: number } | { drop: number } | { add: T };

/** The edits are right for any lists. They are few if both lists are sorted by `keyOf`. */
export function listEdits<T>(
  before: readonly T[],
  after: readonly T[],
  keyOf: (entry: T) => string,
): ListEdit<T>[] {
  const edits: ListEdit<T>[] = [];
  let [from, to] = [0, 0];
  while (from < before.length && to < after.length) {
    const [old, next] = [before[from]!, after[to]!];
    if (old === next || sameValue(old, next)) {
      const last = edits.at(-1);
      if (last && 'keep' in last) last.keep += 1;
      else edits.push({ keep: 1 });
      from += 1;
      to += 1;
    } else if (keyOf(old) <= keyOf(next)) {
      edits.push({ drop: 1 });
      from += 1;
    } else {
      edits.push({ add: next });
      to += 1;
    }
  }
  if (from < before.length) edits.push({ drop: before.length - from });
  return edits.concat(after.slice(to).map((add) => ({ add })));
}

/** Returns the later list. The entries that it keeps are the same objects as before. */
export function applyListEdits<T>(before: readonly T[], edits: readonly ListEdit<T>[]): T[] {
  const after: T[] = [];
  let from = 0;
  for (const edit of edits) {
    if ('add' in edit) after.push(edit.add);
    else if ('drop' in edit) from += edit.drop;
    else for (const end = from + edit.keep; from < end; from++) after.push(before[from]!);
  }
  return after;
}

/** Returns the entries that only the earlier list has, and those that only the later one has. */
export function listChanges<T>(
  before: readonly T[],
  after: readonly T[],
  keyOf: (entry: T) => string,
): { gone: T[]; added: T[] } {
  const [gone, added]: [T[], T[]] = [[], []];
  let from = 0;
  for (const edit of listEdits(before, after, keyOf)) {
    if ('add' in edit) added.push(edit.add);
    else if ('keep' in edit) from += edit.keep;
    else for (const end = from + edit.drop; from < end; from++) gone.push(before[from]!);
  }
  return { gone, added };
}
