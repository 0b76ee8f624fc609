/** Groups problems into incidents: a cause, and the problems that it has brought about (rule U5). */

import type { Problem } from '../../../base/contract/problems.ts';
import { PROBLEM_KINDS, roleOf, subjectId } from '../../../base/formats/problem-kinds.ts';

export const isEffect = (problem: Problem): boolean => roleOf(problem) === 'effect';

export const rootOf = ({ key, causedBy }: Problem): string => causedBy ?? key;

/** The new tasks of a stopped update go on failing. The update's own problem gets critical once nothing serves. */
export const isOfStoppedUpdate = (problem: Problem, cause: Problem): boolean =>
  roleOf(cause) === 'update' && problem.key === `tasks:${subjectId(cause)}`;

export interface Group {
  causes: Problem[];
  effects: Problem[];
}

function rankOf(problem: Problem): number {
  if (roleOf(problem) === 'loss') return 0;
  if (!problem.causedBy) return isEffect(problem) ? 2 : 1;
  return problem.subject.type === 'service' ? 3 : 4;
}

export function grouped(problems: readonly Problem[]): Group[] {
  const groups: Group[] = [];
  for (const problem of problems.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const caused = groups.find(({ causes }) => causes.some((cause) => rootOf(cause) === problem.causedBy));
    const shared = groups.find(({ causes }) =>
      causes.some(
        (cause) =>
          subjectId(cause) === subjectId(problem) ||
          (cause.kind === problem.kind && PROBLEM_KINDS[cause.kind].isShared),
      ),
    );
    if (caused) caused.effects.push(problem);
    else if (shared) shared.causes.push(problem);
    else groups.push({ causes: [problem], effects: [] });
  }
  return groups;
}
