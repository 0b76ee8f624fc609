import type { Fix, Problem } from '../../protocol/base/contract/problems.ts';
import {
  detailsCommand,
  type ProblemGroup,
  problemsToFix,
} from '../../protocol/base/formats/problem-groups.ts';
import { causalRoleOf } from '../../protocol/base/formats/problem-kinds.ts';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { problemOutageLines } from '../../protocol/base/words/address-health.ts';
import { describeFixEffect, fixWithoutCommand, mergeFixLists } from '../../protocol/base/words/fixes.ts';
import { oneLine, type Style } from '../base/output/output.ts';

const MAX_EFFECTS = 5;

const LABEL_WIDTH = 7;

/** Each command has a line of its own, and the next line says what it does and loses. */
export const fixLines = (lists: readonly (readonly Fix[])[]): string[] =>
  mergeFixLists(lists).flatMap(({ label, fix }) =>
    [fix.command ?? [], describeFixEffect(fix)]
      .flat()
      .map((line, index) => (index === 0 ? `${label}:` : '').padEnd(LABEL_WIDTH) + oneLine(line)),
  );

const alone = (cause: Problem): ProblemGroup => ({ cause, effects: [], severity: cause.severity });

export const describeProblem = (problem: Problem, style: Style, above: readonly Problem[] = []): string =>
  [
    describeGroup(alone(problem), false, style, above.map(alone)),
    ...problemOutageLines([problem]).map((line) => `  ${oneLine(line)}`),
  ].join('\n');

/**
 * Returns a group's fixes. A command that a group `above` has already shown is replaced by a reference to it.
 */
function fixesBelow(above: readonly ProblemGroup[], group: ProblemGroup): Fix[][] {
  const shown = above.flatMap(problemsToFix).flatMap(({ fixes = [] }) => fixes.map(({ command }) => command));
  const once = (fix: Fix): Fix =>
    fix.command && shown.includes(fix.command)
      ? fixWithoutCommand(`the command above that ${fix.does}`)
      : fix;
  return problemsToFix(group).map(({ fixes = [] }) => fixes.map(once));
}

/**
 * Shows the cause once, with a line for each effect, and the fixes. `isAll` adds the details of each effect.
 */
export function describeGroup(
  group: ProblemGroup,
  isAll: boolean,
  style: Style,
  above: readonly ProblemGroup[] = [],
): string {
  const { text, cause, done, mutedUntil } = group.cause;
  const ofServices = group.effects.filter(({ subject }) => subject.type === 'service');
  // List the effects on data first, so that they are not overlooked.
  const ofData = ofServices.filter(({ kind }) => kind === 'waits-for-data');
  const effects = [...new Set([ofData, ofServices, group.effects].flat())];
  const isCut = !isAll && effects.length > MAX_EFFECTS + 1;
  const lines = effects.map((one) => {
    const needsCause = isAll || causalRoleOf(one) === 'update';
    const needsDone = isAll || ofData.includes(one);
    const details = [needsCause && one.cause, needsDone && one.done].filter(Boolean);
    return details.length > 0 ? `${one.text}: ${details.join('; ')}` : one.text;
  });
  const details = {
    cause: [cause],
    done: done?.split('; ') ?? [],
    also: isCut
      ? [...lines.slice(0, MAX_EFFECTS), `and ${lines.length - MAX_EFFECTS} more, which --all shows`]
      : lines,
    muted: [mutedUntil ? `for ${durationText(mutedUntil - Date.now())}` : null],
  };
  const rows = Object.entries(details).flatMap(([word, texts]) =>
    texts.flatMap((line, index) =>
      line ? `  ${(index === 0 ? `${word}:` : '').padEnd(LABEL_WIDTH)}${oneLine(line)}` : [],
    ),
  );
  const fixes = fixesBelow(above, group);
  const further = detailsCommand(group);
  const see = further ? ['see:'.padEnd(LABEL_WIDTH) + oneLine(further)] : [];
  rows.push(...[...fixLines(fixes), ...see].map((line) => `  ${line}`));
  const paint = group.severity === 'critical' ? style.bad : style.bold;
  return [paint(`${group.severity}: ${oneLine(text)}`), ...rows].join('\n');
}
