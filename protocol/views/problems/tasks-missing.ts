/** A service runs fewer tasks than it should. */

import { hostNeedsOf, staticHostFacts } from '../../auction/filters/feasible.ts';
import type { Fix } from '../../base/contract/problems.ts';
import type { TaskInfo } from '../../base/contract/services.ts';
import { isSystemPath } from '../../base/formats/folder.ts';
import { type Slot, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shellQuote, shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { hostName, presentHosts } from '../../membership/verdict/view.ts';
import { neededFoldersOf } from '../../model/services/needed-folders.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { readOnlyBindsOf } from '../../model/services/read-folders.ts';
import { volumeToFailOver } from '../../model/volumes/standbys.ts';
import { singleSlotForecast } from '../queries/open-task.ts';
import type { ServiceReport } from '../queries/services.ts';
import { failoverFixes } from './data-fixes.ts';
import {
  type NonEmptyFixes,
  type ProblemCheck,
  runningCountText,
  severityOf,
  taskStateText,
} from './finding.ts';
import { isTaskLate, missingTasks } from './late.ts';

/**
 * For a host that lacks only sources of bind mounts, which Compose would have created. Null while a host is
 * away, since that one may have the files.
 */
function folderFixes(state: State, service: Service, slot: Slot): [Fix, Fix] | null {
  const written = neededFoldersOf(state.table, service.id, service.spec);
  const { requirements } = hostNeedsOf(service, written.length > 0 ? [] : [service]);
  const read = readOnlyBindsOf(service.spec).flatMap(({ Source }) => (isSystemPath(Source) ? [] : Source));
  const folders = [...read, ...written];
  const forecast = folders.length > 0 && singleSlotForecast(state, service)(slot);
  if (!forecast || forecast.expected !== null) return null;
  if (!isGlobal(service.spec) && forecast.refused.length < presentHosts(state).length) return null;
  for (const { host, filter } of forecast.refused) {
    const missing = requirements.filter((one) => staticHostFacts(state, host).lacks.includes(one));
    const paths = [...new Set(folders)].filter((path) => missing.includes(`path:${path}`));
    if (filter !== 'things' || paths.length === 0 || paths.length < missing.length) continue;
    const [name, command] = [hostName(state, host), `mkdir -p ${paths.map(shellQuote).join(' ')}`];
    const created = paths.length === 1 ? 'an empty folder' : 'empty folders';
    return [
      { command, does: `creates ${created}, if you run it as root on ${name}`, loses: null },
      fixWithoutCommand(`if the service needs files there, copy or mount them on ${name}`),
    ];
  }
  return null;
}

/**
 * The host of its data may be alive and yet unable to run the task, as with a full disk. A standby is then a
 * way out.
 */
function missingFixes(state: State, service: Service, { hostId, slot }: TaskInfo): NonEmptyFixes {
  const cure = fixWithoutCommand('remove the cause, or wait if it will pass');
  if (hostId !== null) return [cure];
  const open = slotOf(service.id, slot);
  const copied = volumeToFailOver(state, open);
  const [first, ...others] = folderFixes(state, service, open) ?? [cure];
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
