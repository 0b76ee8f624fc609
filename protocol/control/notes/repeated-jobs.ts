/** Says that later deploys can run a job again (rule C67). Only its author knows whether that destroys data. */

import { isAwaitedJob } from '../../auction/jobs/former-runs.ts';
import { ONCE_LABEL, RUNS_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { awaitsCompletion } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import { scheduleOf } from '../../model/services/schedule.ts';
import { hasBindMount } from '../../model/volumes/folders.ts';
import { type Change, type Step, specsAfterChange, untouchedBy } from '../guards/change.ts';

/** True if the default of 0.5 decides instead (rule C68). A deploy may not have stored that yet. */
function keepsOlderRuns(state: State, held: Service | undefined): boolean {
  if (!held) return false;
  return held.kept ? held.kept.runs !== undefined : isAwaitedJob(state, held) && hasBindMount(held.spec);
}

function repeatsIfAwaited(state: State, { held, spec }: Step): boolean {
  const hasChosen = (spec.Labels?.[RUNS_LABEL] ?? spec.Labels?.[ONCE_LABEL]) !== undefined;
  return !hasChosen && hasBindMount(spec) && !scheduleOf(spec.TaskTemplate) && !keepsOlderRuns(state, held);
}

const textOf = ({ spec }: Step): string =>
  `${spec.Name} has a bind mount and another service waits for it, so every deploy can run it again: write \`x-shoal: {runs: once}\` if it must not repeat, or \`always\` if each deploy should run it`;

/** A job that the change leaves out is named at the service that waits for it. */
export function repeatedJobNotes(state: State, step: Step, change: Change): string[] {
  const leftOut = untouchedBy(state, change)
    .filter(({ ownName }) => awaitsCompletion(step.spec, ownName))
    .map((held) => ({ held, spec: held.spec }));
  return [step, ...leftOut]
    .filter((job) => repeatsIfAwaited(state, job))
    .filter((job) => specsAfterChange(state, change).some((other) => awaitsCompletion(other, job.spec.Name)))
    .map(textOf);
}
