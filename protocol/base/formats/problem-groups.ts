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

/** Returns the problem whose command helps most: data that waits needs a decision, and failing tasks have logs. */
export const nextStepOf = ({ cause, effects }: ProblemGroup): Problem =>
  [cause, ...effects].find(({ failover }) => failover) ??
  [cause, ...effects].find((one) => roleOf(one) === 'failure' && subjectId(one) === subjectId(cause)) ??
  cause;
