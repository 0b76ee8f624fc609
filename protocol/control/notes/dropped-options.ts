/** Returns notes for a deploy about options that the engine accepts and then leaves out. */

import { emptyCandidate } from '../../auction/candidates/candidates.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { hostBody, hostName, liveHosts } from '../../membership/verdict/view.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { containerJoins } from '../../model/services/options/joins.ts';

const START_INTERVAL_SINCE = 25;

export function droppedOptionNotes(state: State, spec: ServiceSpec): string[] {
  return [...startIntervalNotes(state, spec), ...hostConfigNotes(spec)].map(
    (text) => `${spec.Name}: ${text}`,
  );
}

/** An old engine gets a note and no refusal, since tasks that run there must be able to start again. */
function startIntervalNotes(state: State, { TaskTemplate }: ServiceSpec): string[] {
  const { StartInterval, StartPeriod, Test } = TaskTemplate.ContainerSpec.Healthcheck ?? {};
  if (!StartInterval || Test?.[0] === 'NONE') return [];
  const constraints = TaskTemplate.Placement?.Constraints ?? [];
  const old = liveHosts(state)
    .flatMap((host) => {
      const { engineKind, engineVersion = '' } = hostBody(state, host) ?? {};
      const isOld = engineKind === 'docker' && Number.parseInt(engineVersion, 10) < START_INTERVAL_SINCE;
      const isAble = unmetConstraint(emptyCandidate(state, host), constraints) === null;
      return isOld && isAble ? `${hostName(state, host)} (${engineVersion})` : [];
    })
    .sort();
  const notes = [
    old.length > 0 &&
      `start_interval needs Docker ${START_INTERVAL_SINCE} or newer, and has no effect on ${old.join(', ')}: the first check there comes after one interval, so keep interval short`,
    !StartPeriod && 'start_interval has no effect without start_period, unless the image sets one',
  ];
  return notes.filter((note) => note !== false);
}

function hostConfigNotes(spec: ServiceSpec): string[] {
  const { MemorySwappiness, OomKillDisable, ShmSize, IpcMode, BlkioWeight, BlkioWeightDevice } =
    containerOptions(spec).HostConfig ?? {};
  const { Limits, Reservations } = spec.TaskTemplate.Resources ?? {};
  const hasOwnShm =
    IpcMode !== 'host' && IpcMode !== 'none' && !containerJoins(spec).some(({ part }) => part === 'ipc');
  const notes = [
    MemorySwappiness !== undefined && `mem_swappiness ${CGROUP_V2}`,
    OomKillDisable === true && `oom_kill_disable ${CGROUP_V2}`,
    Boolean(BlkioWeight ?? BlkioWeightDevice) &&
      'the weights of blkio_config have no effect on disks whose I/O scheduler ignores them; BFQ applies them',
    Boolean(ShmSize) &&
      !hasOwnShm &&
      'shm_size has no effect, since ipc gives the container no /dev/shm of its own',
    (Reservations?.MemoryBytes ?? 0) > (Limits?.MemoryBytes || Number.POSITIVE_INFINITY) &&
      'its memory reservation is above its limit, so the container gets only the limit',
  ];
  return notes.filter((note) => note !== false);
}

const CGROUP_V2 = 'has no effect on hosts with cgroup v2, the default of current Linux distributions';
