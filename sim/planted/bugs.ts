/** Reads the planted bugs. Each is a patch file with a header that describes it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PlanOptions } from '../run/plan.ts';

export interface Bug {
  name: string;
  file: string;
  breaks: string;
  rule: string;
  /** the bug shows only between two hosts, and only in some orders of events */
  needsOrdering: boolean;
  /** options for its seeds, if most plans never reach the state that it needs; null: the usual ones */
  plan: PlanOptions | null;
  /** the test file of the law that must catch it, if the simulator's invariants cannot */
  law: string | null;
}

/** All bugs by name, or only the given ones. */
export function readBugs(names: string[] = []): Bug[] {
  const bugs = readdirSync(import.meta.dirname)
    .filter((file) => file.endsWith('.patch'))
    .sort()
    .map((file) => readBug(join(import.meta.dirname, file), file.slice(0, -'.patch'.length)));
  const unknown = names.filter((name) => !bugs.some((bug) => bug.name === name));
  if (unknown.length > 0)
    throw new Error(
      `no such planted bug: ${unknown.join(', ')}; there are ${bugs.map((b) => b.name).join(', ')}`,
    );
  return names.length === 0 ? bugs : bugs.filter((bug) => names.includes(bug.name));
}

function readBug(file: string, name: string): Bug {
  const text = readFileSync(file, 'utf8');
  const read = (title: string): string => {
    const value = new RegExp(`^${title}: (.+)$`, 'm').exec(text)?.[1];
    if (!value) throw new Error(`${file}: its header lacks the line "${title}: ..."`);
    return value;
  };
  return {
    name,
    file,
    breaks: read('Breaks'),
    rule: read('Rule'),
    needsOrdering: read('Two hosts and an ordering') === 'yes',
    plan: JSON.parse(/^Plan: (.+)$/m.exec(text)?.[1] ?? 'null'),
    law: /^Law: (.+)$/m.exec(text)?.[1] ?? null,
  };
}
