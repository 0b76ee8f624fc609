/** Groups problems into incidents: a cause, and the problems that it has brought about (rule U5). */

import type { Problem } from '../../../base/contract/problems.ts';
import { causalRoleOf, PROBLEM_KINDS, problemSubjectId } from '../../../base/formats/problem-kinds.ts';

export const isEffect = (problem: Problem): boolean => causalRoleOf(problem) === 'effect';

export const rootCauseKey = ({ key, causedBy }: Problem): string => causedBy ?? key;

/**
 * The new tasks of a stopped update go on failing. The update's own problem gets critical once nothing
 * serves.
 */
export const isCausedByStoppedUpdate = (problem: Problem, cause: Problem): boolean =>
  causalRoleOf(cause) === 'update' && problem.key === `tasks:${problemSubjectId(cause)}`;

export interface CausesAndEffects {
  causes: Problem[];
  effects: Problem[];
}

function rankOf(problem: Problem): number {
  if (causalRoleOf(problem) === 'loss') return 0;
  if (!problem.causedBy) return isEffect(problem) ? 2 : 1;
  return problem.subject.type === 'service' ? 3 : 4;
}

export function groupIntoIncidents(problems: readonly Problem[]): CausesAndEffects[] {
  const groups: CausesAndEffects[] = [];
  for (const problem of problems.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const caused = groups.find(({ causes }) =>
      causes.some((cause) => rootCauseKey(cause) === problem.causedBy),
    );
    const shared = groups.find(({ causes }) =>
      causes.some(
        (cause) =>
          problemSubjectId(cause) === problemSubjectId(problem) ||
          (cause.kind === problem.kind && PROBLEM_KINDS[cause.kind].isShared),
      ),
    );
    if (caused) caused.effects.push(problem);
    else if (shared) shared.causes.push(problem);
    else groups.push({ causes: [problem], effects: [] });
  }
  return groups;
}
