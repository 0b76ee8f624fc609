/** A task cannot run, since the host with its data is away or the data is lost. */

import { awaitedDatabase } from '../../auction/candidates/anonymous-home.ts';
import type { Problem } from '../../base/contract/problems.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isDrained, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { volumeForFailover } from '../../model/volumes/advice.ts';
import { failoverNameOf } from '../../model/volumes/failover-name.ts';
import { whyTwoWriters } from '../../model/volumes/handover.ts';
import { homeOf, homesElsewhere } from '../../model/volumes/home.ts';
import { lostVolumesOf } from '../../model/volumes/lost.ts';
import { volumesOf } from '../../model/volumes/of-slot.ts';
import { firstToRecover } from '../../model/volumes/recoveries.ts';
import { bestStandby, isFailoverDue, volumeToFailOver } from '../../model/volumes/standbys.ts';
import type { ServiceReport } from '../queries/services.ts';
import { anonymousAdvice, homesOfTask, returnFix, volumeAdvice } from './data-fixes.ts';
import { type Check, type Fixes, severityOf, shoal, taskText } from './finding.ts';
import { missingTasks } from './late.ts';

const isUnusable = (state: State, home: HostId | null): boolean =>
  home !== null && (!liveHosts(state).includes(home) || isDrained(state, home));

export const waitsForData: Check<ServiceReport> = (state, report) => {
  const { service, info } = report;
  const waiting = missingTasks(report).filter((task) => {
    if (task.hostId !== null) return false;
    const slot = slotOf(service.id, task.slot);
    return (
      homesOfTask(state, service, slot).some((home) => isUnusable(state, home)) ||
      lostVolumesOf(state, service, slot).length > 0
    );
  });
  const [first] = waiting;
  if (!first) return null;
  const slot = slotOf(service.id, first.slot);
  const isAway = homesElsewhere(state, service, slot, '').some((home) => !liveHosts(state).includes(home));
  const copied = isAway ? volumeForFailover(state, slot) : undefined;
  const { fixes, notes } = adviceFor(state, service, slot);
  const done = 'shoal does not start it on another host, where its volume would be empty';
  return {
    kind: 'waits-for-data',
    severity: severityOf(info),
    text:
      waiting.length === 1
        ? `${first.name} is waiting for its data`
        : `${waiting.length} tasks of ${info.name} are waiting for their data`,
    cause: taskText(first),
    done: [done, ...notes].join('; '),
    fixes,
    command: shoal('why', info.name),
    ...(copied !== undefined && adviceOnStandby(state, copied)),
  };
};

function adviceFor(state: State, service: Service, slot: Slot) {
  const database = awaitedDatabase(state, slot);
  const volume =
    lostVolumesOf(state, service, slot)[0] ??
    firstToRecover(state, slot) ??
    volumeToFailOver(state, slot) ??
    volumesOf(state, service, slot).find(({ name }) => isUnusable(state, homeOf(state, name)))?.name;
  if (volume !== undefined) return volumeAdvice(state, volume);
  if (database) return anonymousAdvice(state, database.volume, database.host);
  const home = homesOfTask(state, service, slot).find((one) => isUnusable(state, one)) ?? '';
  return { fixes: [returnFix(state, home)] satisfies Fixes, notes: [] };
}

/** Advises a failover only if it breaks no fence, and no automatic failover is due (rule D30). */
function adviceOnStandby(state: State, volume: string): Partial<Pick<Problem, 'failover' | 'command'>> {
  const standby = bestStandby(state, volume);
  if (!standby) return {};
  const stack = failoverNameOf(state, volume);
  const failover: Problem['failover'] = { stack, actions: ['start'] };
  if (whyTwoWriters(state, [volume], standby.host) !== null)
    return { failover, command: shoal('host', 'ls') };
  if (isFailoverDue(standby)) return { failover };
  return { failover, command: shoal('failover', stack) };
}
