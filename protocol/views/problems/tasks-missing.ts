/** A service runs fewer tasks than it should. */

import type { TaskInfo } from '../../base/contract/services.ts';
import { slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { volumeToFailOver } from '../../model/volumes/standbys.ts';
import type { ServiceReport } from '../queries/services.ts';
import { failoverFixes, joinVolumesFixes } from './data-fixes.ts';
import {
  type NonEmptyFixes,
  type ProblemCheck,
  runningCountText,
  severityOf,
  taskStateText,
} from './finding.ts';
import { folderFixes } from './folder-fixes.ts';
import { isTaskLate, missingTasks } from './late.ts';

/**
 * The host of its data may be alive and yet unable to run the task, as with a full disk. A standby is then a
 * way out.
 */
function missingFixes(state: State, service: Service, { hostId, slot }: TaskInfo): NonEmptyFixes {
  const cure = fixWithoutCommand('remove the cause, or wait if it will pass');
  if (hostId !== null) return [cure];
  const open = slotOf(service.id, slot);
  const copied = volumeToFailOver(state, open);
  const [first = cure, ...others] = [...joinVolumesFixes(state, open), ...folderFixes(state, service, open)];
  return [first, ...others, ...(copied === undefined ? [] : failoverFixes(state, copied))];
}

export const tasksMissingProblem: ProblemCheck<ServiceReport> = (state, report) => {
  const { service, info } = report;
  if (service.schedule) return null;
  const about = { kind: 'tasks-missing', severity: severityOf(info) } as const;
  if (isGlobal(service.spec) && info.desired === 0)
    return {
      ...about,
      text: `${info.name} is not running on any host`,
      cause: 'no active host meets its constraints',
      done: null,
      fixes: [fixWithoutCommand('change its constraints, or the labels of a host')],
      command: shoalCommand('inspect', info.name),
    };
  const late = missingTasks(report).filter((task) => isTaskLate(state, service, task));
  const told = late.find(({ message }) => message !== null) ?? late[0];
  if (!told) return null;
  const isTaken = told.host !== null && told.state !== 'lost' && told.state !== 'pending';
  return {
    ...about,
    text: `${info.name} ${runningCountText(info)}`,
    cause: taskStateText(told),
    done: isTaken
      ? `shoal is starting ${told.name} on ${told.host}`
      : `shoal starts ${told.name} as soon as it can`,
    fixes: missingFixes(state, service, told),
    command: shoalCommand(told.host === null ? 'why' : 'ps', info.name),
  };
};
