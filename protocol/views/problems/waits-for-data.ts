/** A task cannot run, since the host with its data is away or the data is lost. */

import { awaitedDatabase } from '../../auction/candidates/anonymous-home.ts';
import type { Problem } from '../../base/contract/problems.ts';
import { slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName, isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { failedHomeAdvice, volumeForFailover } from '../../model/volumes/advice.ts';
import { failoverNameOf } from '../../model/volumes/failover-name.ts';
import { whyTwoWriters } from '../../model/volumes/handover.ts';
import { homesElsewhere } from '../../model/volumes/home.ts';
import { lostVolumesOf } from '../../model/volumes/lost.ts';
import { firstToRecover } from '../../model/volumes/recoveries.ts';
import { bestStandby, isFailoverDue } from '../../model/volumes/standbys.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, severityOf, shoal, taskText } from './finding.ts';
import { missingTasks } from './late.ts';

export const waitsForData: Check<ServiceReport> = (state, report) => {
  const { service, info } = report;
  const waiting = missingTasks(report).filter((task) => {
    if (task.hostId !== null) return false;
    const slot = slotOf(service.id, task.slot);
    // No host has the empty id, so this lists all homes.
    const homes = homesElsewhere(state, service, slot, '').concat(awaitedDatabase(state, slot)?.host ?? []);
    const isAway = homes.some((home) => !liveHosts(state).includes(home) || isDrained(state, home));
    return isAway || lostVolumesOf(state, service, slot).length > 0;
  });
  const [first] = waiting;
  if (!first) return null;
  const slot = slotOf(service.id, first.slot);
  const isAway = homesElsewhere(state, service, slot, '').some((home) => !liveHosts(state).includes(home));
  const copied = isAway ? volumeForFailover(state, slot) : undefined;
  const volume = copied === undefined ? firstToRecover(state, slot) : undefined;
  const advice = volume && failedHomeAdvice(state, volume);
  const done = 'shoal does not start it on another host, where its volume would be empty';
  return {
    kind: 'waits-for-data',
    severity: severityOf(info),
    text:
      waiting.length === 1
        ? `${first.name} is waiting for its data`
        : `${waiting.length} tasks of ${info.name} are waiting for their data`,
    // The task's message ends with the same advice.
    cause: taskText(first).replace(`. ${advice}`, ''),
    done: advice ? `${done}. ${advice}` : done,
    command: shoal('why', info.name),
    ...(copied !== undefined && adviceOnStandby(state, copied)),
  };
};

/** The advice is a failover only if that breaks no fence, and none comes by itself (rule D30). */
function adviceOnStandby(state: State, volume: string): Partial<Problem> {
  const standby = bestStandby(state, volume);
  if (!standby) return {};
  const stack = failoverNameOf(state, volume);
  const failover: Problem['failover'] = { stack, actions: ['start'] };
  if (whyTwoWriters(state, [volume], standby.host) !== null)
    return { failover, command: shoal('host', 'ls') };
  if (isFailoverDue(standby))
    return { failover, done: `shoal will fail over to ${hostName(state, standby.host)} by itself` };
  return { failover, command: shoal('failover', stack) };
}
