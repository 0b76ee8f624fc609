/** Lists the steps that a service needs before it gets a copy which it has had before (rule D20). */

import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { describeVolumesOf } from '../../views/queries/hidden-writes.ts';
import type { Change } from './change.ts';
import { findSwitchObstacle } from './split-switch.ts';
import { refreshAdvice, type SwitchToCopies } from './task-volumes.ts';

export function stepsBeforeReturn(state: State, change: Change, planned: SwitchToCopies): string {
  const steps = [
    `run \`${shoalCommand('stop', planned.held.name)}\``,
    `save any writes that are only in ${describeVolumesOf(state, planned.copies)}`,
    refreshAdvice(state, change, planned),
  ];
  // After the stop, a task whose host refuses it would stay down.
  const { copy, reason } = findSwitchObstacle(state, change, planned) ?? {};
  if (copy && reason)
    steps.unshift(
      `make sure that ${hostName(state, copy.host)} can run the new version on ${copy.name} (${reason})`,
    );
  return steps.join(', ');
}
