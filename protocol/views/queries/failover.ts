/** Tells how far a stack has come after a failover or an undo. */
import type { FailoverProgress } from '../../base/contract/failovers.ts';
import { slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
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

/** Describes the tasks of a service that do not run yet, or still run on the former data. */
function lateTasks(state: State, service: Service): string[] {
  if (service.schedule || isStopped(service) || isOneOff(service) || isGlobal(service.spec)) return [];
  return serviceTasks(state, service).flatMap(({ name, slot, hostId, host, state: is, message }) => {
    if (is === 'finished' || is === 'stopped') return [];
    if (is !== 'running') return `${name} is ${is}${message === null ? '' : `: ${message}`}`;
    const homes = homesOnOtherHosts(state, service, slotOf(service.id, slot), hostId ?? '');
    return homes.length > 0 ? `${name} still runs on ${host}` : [];
  });
}

export function failoverProgress(state: State, stack: string): FailoverProgress {
  const failovers = allVolumeFailovers(state).filter(
    (one) => stackOfFailover(state, one) === stack && one.stamp === lastFailoverStamp(state, one.volume),
  );
  const jobs =
    failovers.length > 0 ? describeFailoverJobs(state, failovers) : { running: [], failures: [], notes: [] };
  const services = [...state.services.values()].filter((one) => failoverArgOfService(one) === stack);
  const tasks = services.flatMap((service) => lateTasks(state, service));
  const volumes = failovers
    .filter(({ volume }) => mustInstallStandby(state, volume, latestHomeRow(state.table, volume)?.host ?? ''))
    .map(({ volume }) => `the data of ${volume} is not in place yet`);
  const [waitsFor = null] = [...jobs.failures, ...tasks, ...volumes, ...jobs.running];
  return { waitsFor, hasFailed: jobs.failures.length > 0, notes: jobs.notes };
}
