import type { Fix, Problem } from '../../protocol/base/contract/problems.ts';
import {
  furtherCommand,
  type ProblemGroup,
  problemsToFix,
} from '../../protocol/base/formats/problem-groups.ts';
import { roleOf } from '../../protocol/base/formats/problem-kinds.ts';
import { effectText, labelFixes } from '../../protocol/base/words/fixes.ts';
import { oneLine, type Style, span } from '../base/output/output.ts';

const MAX_EFFECTS = 5;

const LABEL_WIDTH = 7;

/** Each command has a line of its own, and the next line says what it does and loses. */
export const fixLines = (lists: readonly (readonly Fix[])[]): string[] =>
  labelFixes(lists).flatMap(({ label, fix }) =>
    [fix.command ?? [], effectText(fix)]
      .flat()
      .map((line, index) => (index === 0 ? `${label}:` : '').padEnd(LABEL_WIDTH) + oneLine(line)),
  );

export const describeProblem = (problem: Problem, style: Style): string =>
  describeGroup({ cause: problem, effects: [], severity: problem.severity }, false, style);

/** Shows the cause once, with a line for each effect, and the fixes. `isAll` adds the details of each effect. */
export function describeGroup(group: ProblemGroup, isAll: boolean, style: Style): string {
  const { text, cause, done, mutedUntil } = group.cause;
  const ofServices = group.effects.filter(({ subject }) => subject.type === 'service');
  // What happens to data must not get lost among the effects.
  const ofData = ofServices.filter(({ kind }) => kind === 'waits-for-data');
  const effects = [...new Set([ofData, ofServices, group.effects].flat())];
  const isCut = !isAll && effects.length > MAX_EFFECTS + 1;
  const lines = effects.map((one) => {
    const needsCause = isAll || roleOf(one) === 'update';
    const details = [needsCause && one.cause, (isAll || ofData.includes(one)) && one.done].filter(Boolean);
    return details.length > 0 ? `${one.text}: ${details.join('; ')}` : one.text;
  });
  const details = {
    cause: [cause],
    done: done?.split('; ') ?? [],
    also: isCut
      ? [...lines.slice(0, MAX_EFFECTS), `and ${lines.length - MAX_EFFECTS} more, which --all shows`]
      : lines,
    muted: [mutedUntil ? `for ${span(mutedUntil - Date.now())}` : null],
  };
  const rows = Object.entries(details).flatMap(([word, texts]) =>
    texts.flatMap((line, index) =>
      line ? `  ${(index === 0 ? `${word}:` : '').padEnd(LABEL_WIDTH)}${oneLine(line)}` : [],
    ),
  );
  const fixes = problemsToFix(group).map((one) => one.fixes ?? []);
  const further = furtherCommand(group);
  const see = further ? ['see:'.padEnd(LABEL_WIDTH) + oneLine(further)] : [];
  rows.push(...[...fixLines(fixes), ...see].map((line) => `  ${line}`));
  const paint = group.severity === 'critical' ? style.bad : style.bold;
  return [paint(`${group.severity}: ${oneLine(text)}`), ...rows].join('\n');
}
