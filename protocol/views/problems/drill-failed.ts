/** The last drill of a stack with a schedule has failed (rule Q6). */
import { shoalCommand } from '../../base/text/shell-word.ts';
import { type DrillPlan, lastDrill } from '../clone/drills.ts';
import type { ProblemCheck } from './finding.ts';

export const drillFailedProblem: ProblemCheck<DrillPlan> = (state, { name }) => {
  const cause = lastDrill(state, name)?.error ?? null;
  if (cause === null) return null;
  return {
    kind: 'drill-failed',
    severity: 'warning',
    text: `the last drill of ${name} has failed`,
    cause,
    done: 'shoal tries again at the next scheduled time',
    command: shoalCommand('drill', name),
  };
};
