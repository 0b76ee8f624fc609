/** Writes the table in sim/planted/README.md between two marks, so that the text around it stays. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Bug } from './bugs.ts';

export interface Finding {
  bug: Bug;
  /** median over the first seeds; null if the bug was not found within the limit */
  medianSeeds: number | null;
  attempts: number;
  /** attempts that found the bug */
  hits: number;
  /** invariants that broke, or scenarios that failed */
  by: string[];
}

const README = join(import.meta.dirname, 'README.md');
const [OPEN, CLOSE] = ['<!-- table -->', '<!-- end -->'];

/** Updates the rows of these bugs. All other rows stay as they are. */
export function writeTable(findings: Finding[]): void {
  const text = readFileSync(README, 'utf8');
  const [from, to] = [text.indexOf(OPEN), text.indexOf(CLOSE)];
  if (from < 0 || to < from) throw new Error(`${README}: the marks ${OPEN} and ${CLOSE} are missing`);
  const rows = new Map(
    text
      .slice(from, to)
      .split('\n')
      .filter((line) => line.startsWith('| `'))
      .map((line) => [line.split('`')[1] ?? '', line]),
  );
  for (const finding of findings) rows.set(finding.bug.name, rowOf(finding));
  const sorted = [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, line]) => line);
  const head = [
    '| bug | what it breaks | two hosts, ordering | median seeds | caught by |',
    '|---|---|---|---|---|',
  ];
  writeFileSync(README, `${text.slice(0, from)}${[OPEN, ...head, ...sorted].join('\n')}\n${text.slice(to)}`);
}

function rowOf({ bug, medianSeeds, attempts, hits, by }: Finding): string {
  const seeds = medianSeeds === null ? `none (${hits} of ${attempts} starts)` : String(medianSeeds);
  const breaks = `${bug.breaks} (${bug.rule.includes(',') ? 'rules' : 'rule'} ${bug.rule})`;
  const cells = [
    `\`${bug.name}\``,
    breaks,
    bug.needsOrdering ? 'yes' : 'no',
    bug.law ? '-' : seeds,
    by.join('; ') || 'nothing yet',
  ];
  return `| ${cells.map((cell) => cell.replaceAll('|', '/')).join(' | ')} |`;
}
