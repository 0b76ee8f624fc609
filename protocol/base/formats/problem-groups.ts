/** Groups a list of problems by `causedBy`, so that each cause is shown once. */

import type { Fix, Problem } from '../contract/problems.ts';
import { causalRoleOf, problemSubjectId } from './problem-kinds.ts';

export interface ProblemGroup {
  cause: Problem;
  effects: Problem[];
  /** the worst of the cause and its effects */
  severity: Problem['severity'];
}

/**
 * Groups come in the order of their first problems. An effect whose cause is not in the list heads a group
 * itself.
 */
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

/**
 * Returns the problems of a group whose fixes are shown. Fixing these also ends the other problems of the
 * group (rule U16).
 */
export function problemsToFix({ cause, effects }: ProblemGroup): Problem[] {
  if (causalRoleOf(cause) === 'loss') {
    const waiting = effects.filter(isAboutData);
    return waiting.length === 0 || cause.fixes?.some(({ command }) => command) ? [cause] : waiting;
  }
  // A failed migration may offer no rollback itself, while the problems that it causes do.
  return [
    [cause, ...effects].find((one) => (one === cause ? one.rollback : one.rollback?.type === 'stack')) ??
      cause,
  ];
}

/** For lists that are not grouped: removes the fixes of problems that end when another problem is fixed. */
export function withoutRedundantFixes(problems: readonly Problem[]): Problem[] {
  const toFix = new Set(groupProblems(problems).flatMap(problemsToFix));
  return problems.map((problem) => (toFix.has(problem) ? problem : { ...problem, fixes: [] }));
}

/**
 * Returns the problem whose command helps most: data that waits needs a decision, and failing tasks have
 * logs.
 */
export const mostActionableProblem = ({ cause, effects }: ProblemGroup): Problem =>
  [cause, ...effects].find(isAboutData) ??
  [cause, ...effects].find(
    (one) => causalRoleOf(one) === 'failure' && problemSubjectId(one) === problemSubjectId(cause),
  ) ??
  cause;

/** True if a fix runs this command, with or without more flags. */
export const isCommandOfFixes = (command: string, fixes: readonly Fix[] = []): boolean =>
  fixes.some((fix) => `${fix.command} `.startsWith(`${command} `));

/** Returns the command that tells more, unless it is one of the fixes. */
export function detailsCommand(group: ProblemGroup): string | undefined {
  const { command } = mostActionableProblem(group);
  return problemsToFix(group).some(({ fixes }) => isCommandOfFixes(command, fixes)) ? undefined : command;
}
