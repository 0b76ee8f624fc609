/** Groups a list of problems by `causedBy`, so that each cause is shown once. */
import type { Problem } from '../contract/problems.ts';
import { roleOf, subjectId } from './problem-kinds.ts';

export interface ProblemGroup {
  cause: Problem;
  effects: Problem[];
  /** the worst of the cause and its effects */
  severity: Problem['severity'];
}

/** Groups come in the order of their first problems. An effect whose cause is not in the list heads a group itself. */
export function groupProblems(problems: readonly Problem[]): ProblemGroup[] {
  const causes = new Map(problems.filter((one) => !one.causedBy).map((one) => [one.key, one]));
  const groups = new Map<Problem, ProblemGroup>();
  for (const problem of problems) {
    const cause = causes.get(problem.causedBy ?? '') ?? problem;
    const group = groups.get(cause) ?? { cause, effects: [], severity: cause.severity };
    if (problem !== cause) group.effects.push(problem);
    if (problem.severity === 'critical') group.severity = 'critical';
    groups.set(cause, group);
  }
  return [...groups.values()];
}

const isAboutData = ({ kind, failover }: Problem): boolean =>
  kind === 'waits-for-data' || failover !== undefined;

/** Returns the problems of a group whose fixes are shown. The others end with these (rule U16). */
export function problemsToFix({ cause, effects }: ProblemGroup): Problem[] {
  if (roleOf(cause) === 'loss') {
    const waiting = effects.filter(isAboutData);
    return waiting.length === 0 || cause.fixes?.some(({ command }) => command) ? [cause] : waiting;
  }
  // The problems that a failed migration brings about know the way back, and its own problem may not.
  return [
    [cause, ...effects].find((one) => (one === cause ? one.rollback : one.rollback?.type === 'stack')) ??
      cause,
  ];
}

/** For lists that are not grouped: takes the fixes off the problems that end with another one. */
export function withShownFixes(problems: readonly Problem[]): Problem[] {
  const toFix = new Set(groupProblems(problems).flatMap(problemsToFix));
  return problems.map((problem) => (toFix.has(problem) ? problem : { ...problem, fixes: [] }));
}

/** Returns the problem whose command helps most: data that waits needs a decision, and failing tasks have logs. */
export const nextStepOf = ({ cause, effects }: ProblemGroup): Problem =>
  [cause, ...effects].find(isAboutData) ??
  [cause, ...effects].find((one) => roleOf(one) === 'failure' && subjectId(one) === subjectId(cause)) ??
  cause;

/** Returns the command that tells more, unless it is one of the fixes. */
export function furtherCommand(group: ProblemGroup): string | undefined {
  const { command } = nextStepOf(group);
  return problemsToFix(group).some(({ fixes }) => fixes?.some((fix) => fix.command === command))
    ? undefined
    : command;
}
