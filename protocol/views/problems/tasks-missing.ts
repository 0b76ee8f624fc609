/** A service runs fewer tasks than it should. */

import { isGlobal } from '../../model/services/read.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, runsText, severityOf, shoal, taskText } from './finding.ts';
import { isLate, missingTasks } from './late.ts';

export const tasksMissing: Check<ServiceReport> = (state, report) => {
  const { service, info } = report;
  if (service.schedule) return null;
  const about = { kind: 'tasks-missing', severity: severityOf(info) } as const;
  if (isGlobal(service.spec) && info.desired === 0)
    return {
      ...about,
      text: `${info.name} is not running on any host`,
      cause: 'no active host meets its constraints',
      done: null,
      command: shoal('inspect', info.name),
    };
  const late = missingTasks(report).filter((task) => isLate(state, service, task));
  const told = late.find(({ message }) => message !== null) ?? late[0];
  if (!told) return null;
  const isTaken = told.host !== null && told.state !== 'lost' && told.state !== 'pending';
  return {
    ...about,
    text: `${info.name} ${runsText(info)}`,
    cause: taskText(told),
    done: isTaken
      ? `shoal is starting ${told.name} on ${told.host}`
      : `shoal starts ${told.name} as soon as it can`,
    command: shoal(told.host === null ? 'why' : 'ps', info.name),
  };
};
