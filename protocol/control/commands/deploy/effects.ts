/** Says which jobs a deploy runs again and which services with data it restarts, and why (rule C52). */

import type { DeployResult } from '../../../base/contract/results.ts';
import { RUN_POLICY_LABEL } from '../../../base/formats/labels.ts';
import { isStoppedAndRemoved } from '../../../base/formats/stop.ts';
import type { DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { groupsChangeGeneration } from '../../../base/wait/standing.ts';
import type { Service } from '../../../model/services/read.ts';
import { hasFailedTask, rerunOrRestartEffect } from '../../change/renewal.ts';
import type { ChangeStep } from '../../guards/change.ts';
import { decideRerun } from './defaults.ts';
import { needsRemount } from './live-folders.ts';

const WORDS = { rerun: 'runs again', restart: 'has data and restarts' };

const isAskedFor = ({ renew, named }: DeployCommand, held: Service): boolean =>
  Boolean(renew) && (named?.includes(held.ownName) ?? true);

/** Returns the reason for new containers that no difference between the specifications explains. */
function whyRenewed(
  state: State,
  command: DeployCommand,
  held: Service,
  { spec }: ChangeStep,
): string | undefined {
  if (spec.TaskTemplate.ForceUpdate === held.spec.TaskTemplate.ForceUpdate) return undefined;
  if (isAskedFor(command, held)) return 'the command asks for new containers';
  if (isStoppedAndRemoved(held.spec)) return 'its containers were removed';
  if (hasFailedTask(state, held)) return 'its last run has failed';
  if (needsRemount(state, command, held, spec)) return 'a path that it mounts was replaced';
  if (command.rerun && command.named?.includes(spec.Name)) return 'the command names it';
  if (decideRerun(state, command, held, spec) !== 'yes') return undefined;
  return spec.Labels?.[RUN_POLICY_LABEL]
    ? 'it has `runs: always`'
    : 'the files in its bind mount may have changed';
}

/**
 * Call this before the change is written. The function that it returns takes the results, which begin with
 * those of `steps`.
 */
export function prepareDeployEffects(state: State, command: DeployCommand, steps: readonly ChangeStep[]) {
  const found = steps.map((step) => {
    const { held, spec } = step;
    const kind = held && rerunOrRestartEffect(state, held, spec);
    if (!held || !kind) return {};
    return { kind, why: whyRenewed(state, command, held, step) };
  });
  return (results: readonly DeployResult[]): void => {
    for (const [at, result] of results.entries()) {
      const held = state.services.get(result.id);
      const resumes = result.changeList?.some(({ kind }) => kind === 'resumed');
      if (!held || !(resumes || groupsChangeGeneration(result.changed))) continue;
      const own = found[at];
      const kind = own ? own.kind : rerunOrRestartEffect(state, held);
      if (!kind) continue;
      result.effect = { kind, text: own?.why ? `${WORDS[kind]}, since ${own.why}` : WORDS[kind] };
    }
  };
}
