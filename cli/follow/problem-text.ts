import type { Problem } from '../../protocol/base/contract/problems.ts';
import { nextStepOf, type ProblemGroup } from '../../protocol/base/formats/problem-groups.ts';
import { roleOf } from '../../protocol/base/formats/problem-kinds.ts';
import { outagesOfProblems } from '../../protocol/base/words/address-health.ts';
import { oneLine, type Style, span } from '../base/output/output.ts';

const MAX_EFFECTS = 5;

export const describeProblem = (problem: Problem, style: Style): string =>
  [
    describeGroup({ cause: problem, effects: [], severity: problem.severity }, false, style),
    ...outagesOfProblems([problem]).map((line) => `  ${oneLine(line)}`),
  ].join('\n');

/** Shows the cause once, with a line for each effect and one next step. `isAll` adds the details of each effect. */
export function describeGroup(group: ProblemGroup, isAll: boolean, style: Style): string {
  const { text, cause, done, mutedUntil } = group.cause;
  const step = nextStepOf(group);
  const ofServices = group.effects.filter(({ subject }) => subject.type === 'service');
  // What happens to data must not get lost among the effects.
  const ofData = [step, ...ofServices].find((one) => one !== group.cause && one.kind === 'waits-for-data');
  const effects = [...new Set([ofData ?? [], ofServices, group.effects].flat())];
  const isCut = !isAll && effects.length > MAX_EFFECTS + 1;
  const lines = effects.map((one) => {
    const needsCause = isAll || roleOf(one) === 'update';
    const details = [needsCause && one.cause, (isAll || one === ofData) && one.done].filter(Boolean);
    return details.length > 0 ? `${one.text}: ${details.join('; ')}` : one.text;
  });
  const details = {
    cause: [cause],
    done: done?.split('; ') ?? [],
    also: isCut
      ? [...lines.slice(0, MAX_EFFECTS), `and ${lines.length - MAX_EFFECTS} more, which --all shows`]
      : lines,
    muted: [mutedUntil ? `for ${span(mutedUntil - Date.now())}` : null],
    see: [step.command],
  };
  const rows = Object.entries(details).flatMap(([word, texts]) =>
    texts.flatMap((line, index) =>
      line ? `  ${(index === 0 ? `${word}:` : '').padEnd(7)}${oneLine(line)}` : [],
    ),
  );
  const paint = group.severity === 'critical' ? style.bad : style.bold;
  return [paint(`${group.severity}: ${oneLine(text)}`), ...rows].join('\n');
}
