/** A task cannot run, since the host with its data is away or the data is lost. */

import type { Fix, Problem } from '../../base/contract/problems.ts';
import { isCommandOfFixes } from '../../base/formats/problem-groups.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isDrained, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { failoverArgOfVolume } from '../../model/volumes/failover-name.ts';
import { whyTwoWriters } from '../../model/volumes/handover.ts';
import { homesOnOtherHosts, volumeHome } from '../../model/volumes/home.ts';
import { lostVolumesOf } from '../../model/volumes/lost.ts';
import { slotVolumes } from '../../model/volumes/of-slot.ts';
import { lostVolumeOfTask } from '../../model/volumes/recoveries.ts';
import { bestStandby, volumeToFailOver, willAutoFailOver } from '../../model/volumes/standbys.ts';
import type { ServiceReport } from '../queries/services.ts';
import { bringHostBackFix, dataHostsOfTask, recoveryAdvice } from './data-fixes.ts';
import { type NonEmptyFixes, type ProblemCheck, severityOf, taskStateText } from './finding.ts';
import { missingTasks } from './late.ts';

const isUnusable = (state: State, home: HostId | null): boolean =>
  home !== null && (!liveHosts(state).includes(home) || isDrained(state, home));

export const waitsForDataProblem: ProblemCheck<ServiceReport> = (state, report) => {
  const { service, info } = report;
  const waiting = missingTasks(report).filter((task) => {
    if (task.hostId !== null) return false;
    const slot = slotOf(service.id, task.slot);
    return (
      dataHostsOfTask(state, service, slot).some((home) => isUnusable(state, home)) ||
      lostVolumesOf(state, service, slot).length > 0
    );
  });
  const [first] = waiting;
  if (!first) return null;
  const slot = slotOf(service.id, first.slot);
  const isAway = homesOnOtherHosts(state, service, slot, '').some((home) => !liveHosts(state).includes(home));
  const copied = isAway ? volumeToFailOver(state, slot) : undefined;
  const { fixes, notes } = adviceFor(state, service, slot);
  const done = 'shoal does not start it on another host, where its volume would be empty';
  return {
    kind: 'waits-for-data',
    severity: severityOf(info),
    text:
      waiting.length === 1
        ? `${first.name} is waiting for its data`
        : `${waiting.length} tasks of ${info.name} are waiting for their data`,
    cause: taskStateText(first),
    done: [done, ...notes].join('; '),
    fixes,
    command: shoalCommand('why', info.name),
    ...(copied !== undefined && adviceOnStandby(state, copied, fixes)),
  };
};

function adviceFor(state: State, service: Service, slot: Slot) {
  const volume =
    lostVolumesOf(state, service, slot)[0] ??
    lostVolumeOfTask(state, slot) ??
    volumeToFailOver(state, slot) ??
    slotVolumes(state, service, slot).find(({ name }) => isUnusable(state, volumeHome(state, name)))?.name;
  if (volume !== undefined) return recoveryAdvice(state, volume);
  const home = dataHostsOfTask(state, service, slot).find((one) => isUnusable(state, one)) ?? '';
  return { fixes: [bringHostBackFix(state, home)] satisfies NonEmptyFixes, notes: [] };
}

/** Advises no command that breaks a fence, and none if an automatic failover is due (rule D30). */
function adviceOnStandby(
  state: State,
  volume: string,
  fixes: readonly Fix[],
): Partial<Pick<Problem, 'failover' | 'command'>> {
  const standby = bestStandby(state, volume);
  if (!standby) return {};
  const stack = failoverArgOfVolume(state, volume);
  const failover: Problem['failover'] = { stack, actions: ['start'] };
  if (whyTwoWriters(state, [volume], standby.host) !== null)
    return { failover, command: shoalCommand('host', 'ls') };
  const command = [shoalCommand('recover', stack), shoalCommand('failover', stack)].find((one) =>
    isCommandOfFixes(one, fixes),
  );
  return command === undefined || willAutoFailOver(standby) ? { failover } : { failover, command };
}
