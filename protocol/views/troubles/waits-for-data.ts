/** A task cannot run, since the host with its data is away or the data is lost. */

import { awaitedDatabase } from '../../auction/placement/unnamed-home.ts';
import { slotOf } from '../../base/slot.ts';
import { hostName, isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { homesElsewhere } from '../../model/volumes/home.ts';
import { lostVolumesOf } from '../../model/volumes/lost.ts';
import { bestStandby, volumeToTakeOver } from '../../model/volumes/standbys.ts';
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
  const volume = isAway ? volumeToTakeOver(state, slot) : undefined;
  const standby = volume && bestStandby(state, volume);
  return {
    kind: 'waits-for-data',
    severity: severityOf(info),
    text:
      waiting.length === 1
        ? `${first.name} is waiting for its data`
        : `${waiting.length} tasks of ${info.name} are waiting for their data`,
    cause: taskText(first),
    done: 'shoal does not start it on another host, where its volume would be empty',
    command:
      volume && standby
        ? shoal('volume', 'use', volume, hostName(state, standby.host))
        : shoal('why', info.name),
  };
};
