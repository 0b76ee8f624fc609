/** Notes which variables each value of the files depends on, and whether they are set. */

import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { Report, VariableUse } from '../report.ts';
import { type Filled, interpolate, type Lookup } from './interpolate.ts';

const GAP = '\0';

/**
 * Like `interpolate`. `key` is that of the value, or `.NAME` for a line of the project's `.env`. A later file
 * replaces the value of a key, but adds to a list.
 */
export function interpolateAndNote(text: string, lookup: Lookup, report: Report, key: string): Filled {
  const [set, unset] = [new Map<string, string>(), new Set<string>()];
  const filled = interpolate(text, (name, fallback) => {
    const value = lookup(name);
    if (value === undefined) unset.add(name);
    else if (value !== '' && value !== fallback) set.set(name, value);
    return value;
  });
  if (!key.includes('[')) report.variableUses.delete(key);
  if (set.size + unset.size === 0) return filled;
  const withGaps = () => interpolate(text, (name) => lookup(name) ?? GAP).text.split(GAP);
  noteUse(report, key, {
    set: [...set.keys()],
    values: [...set].map(([name, value]) => ({ name, value })),
    unset: [...unset],
    around: unset.size > 0 ? tryOr([], withGaps) : [],
  });
  return filled;
}

/** For a name without a value, which stands for the caller's variable. Returns that. */
export function lookUpAndNote(name: string, lookup: Lookup, report: Report, key: string): string | undefined {
  const value = lookup(name);
  noteUse(report, key, {
    set: value ? [name] : [],
    unset: value === undefined ? [name] : [],
    around: ['', ''],
  });
  return value;
}

export function noteUse({ variableUses }: Report, key: string, use: VariableUse): void {
  variableUses.getOrInsert(key, []).push(use);
}
