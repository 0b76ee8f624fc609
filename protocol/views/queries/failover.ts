/** Tells how far a stack has come after a failover, an undo or a recovery. */
import { canRunGroup } from '../../auction/filters/feasible.ts';
import type { FailoverProgress } from '../../base/contract/failovers.ts';
import { type Slot, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { colocatedServices } from '../../model/services/groups.ts';
import { isGlobal, isOneOff, isStopped, type Service } from '../../model/services/read.ts';
import { allVolumeFailovers, type FailoverWithAside } from '../../model/volumes/aside.ts';
import { failoverArgOfService } from '../../model/volumes/failover-name.ts';
import { oldestFailoverDataAt, stackOfFailover } from '../../model/volumes/failovers.ts';
import { homesOnOtherHosts, lastFailoverStamp } from '../../model/volumes/home.ts';
import { latestHomeRow } from '../../model/volumes/home-row.ts';
import { mustInstallStandby } from '../../model/volumes/volume-failover.ts';
import { jobsAfterDataLoss } from './lost-jobs.ts';
import { serviceTasks } from './tasks.ts';

/** Describes what has become of the jobs whose work these failovers may have lost. */
export function describeFailoverJobs(state: State, failovers: readonly FailoverWithAside[]) {
  const { repeating, repeated, failed, named } = jobsAfterDataLoss(state, {
    volumes: failovers.map(({ volume }) => volume),
    since: oldestFailoverDataAt(failovers),
    stamp: Math.min(...failovers.map(({ stamp }) => stamp)),
  });
  const isLossless = failovers.every(({ finalMark }) => finalMark !== undefined);
  const doubts = isLossless ? [] : named.map(({ text }) => text);
  const running = repeating.map((job) => `${job} is running again`);
  return {
    running,
    failures: failed.map(
      ({ job, why, command }) => `${job} had to run again, and has failed (\`${command}\` retries): ${why}`,
    ),
    notes: [...running, ...repeated.map((job) => `${job} has run again`), ...doubts],
  };
}

/** True if no live host has the data of the task, or could ever run it. */
function hasNoHost(state: State, service: Service, slot: Slot): boolean {
  return !liveHosts(state).some(
    (host) =>
      !isDrained(state, host) &&
      homesOnOtherHosts(state, service, slot, host).length === 0 &&
      canRunGroup(state, host, colocatedServices(state, slot), true),
  );
}

/** Describes the tasks of a service that do not run yet, or still run on the former data. */
function lateTasks(state: State, service: Service): { text: string; isStuck?: boolean }[] {
  if (service.schedule || isStopped(service) || isOneOff(service)) return [];
  return serviceTasks(state, service).flatMap(({ name, slot: index, hostId, host, state: is, message }) => {
    if (is === 'finished' || is === 'stopped') return [];
    const slot = slotOf(service.id, index);
    const text = `${name} is ${is}${message === null ? '' : `: ${message}`}`;
    // A global service is awaited only on the live hosts that have taken its task.
    if (isGlobal(service.spec))
      return is !== 'running' && hostId !== null && liveHosts(state).includes(hostId) ? { text } : [];
    if (is !== 'running') return { text, isStuck: hostId === null && hasNoHost(state, service, slot) };
    const homes = homesOnOtherHosts(state, service, slot, hostId ?? '');
    return homes.length > 0 ? { text: `${name} still runs on ${host}` } : [];
  });
}

/** `noted`: the volumes that the notes are about, since those of an earlier outage would mislead. */
export function failoverProgress(state: State, stack: string, noted?: string[]): FailoverProgress {
  const failovers = allVolumeFailovers(state).filter(
    (one) => stackOfFailover(state, one) === stack && one.stamp === lastFailoverStamp(state, one.volume),
  );
  const jobs = describeFailoverJobs(state, failovers);
  const { notes } = describeFailoverJobs(
    state,
    failovers.filter(({ volume }) => noted?.includes(volume) ?? true),
  );
  const services = [...state.services.values()].filter((one) => failoverArgOfService(one) === stack);
  const tasks = services.flatMap((service) => lateTasks(state, service));
  const volumes = failovers
    .filter(({ volume }) => mustInstallStandby(state, volume, latestHomeRow(state.table, volume)?.host ?? ''))
    .map(({ volume }) => `the data of ${volume} is not in place yet`);
  const stuck = tasks.find(({ isStuck }) => isStuck);
  const [failure] = stuck && volumes.length === 0 ? [...jobs.failures, stuck.text] : jobs.failures;
  const [waitsFor = null] = [...tasks.map(({ text }) => text), ...volumes, ...jobs.running];
  return { waitsFor: failure ?? waitsFor, hasFailed: failure !== undefined, notes };
}
