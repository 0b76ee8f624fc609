/** Tells whether this host leaves the ticks of a job to the hosts that it cannot hear (rule J12). */

import { readStandbyLabels } from '../../base/formats/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { hostState, presentHosts } from '../../membership/verdict/view.ts';
import { hostAttributes } from '../services/constraints/describe.ts';
import { unmetConstraint } from '../services/constraints/parse.ts';
import { isGlobal, type Service } from '../services/read.ts';
import { volumeExists } from '../volumes/home.ts';
import { servicesUsingVolume, slotVolumes } from '../volumes/of-slot.ts';

/** A host that has announced its shutdown starts nothing, so it belongs to neither side. */
const countedHosts = (state: State): HostId[] =>
  presentHosts(state).filter((host) => !isShuttingDown(state, host));

export const unheardHosts = (state: State): HostId[] =>
  countedHosts(state).filter((host) => hostState(state, host) !== 'alive');

/** Volumes that fail over together share their settings, so any setting of a user counts. */
const mayFailOver = (state: State, volume: string): boolean =>
  servicesUsingVolume(state, volume).some(({ spec }) => {
    const settings = readStandbyLabels(spec.Labels ?? {});
    return typeof settings !== 'string' && [...settings.values()].some((one) => one?.isAuto);
  });

/** True if the task has data on one host, and the other side cannot take that data over by itself. */
const isBoundByData = (state: State, job: Service, slot: Slot): boolean =>
  slotVolumes(state, job, slot).some(({ name }) => volumeExists(state, name) && !mayFailOver(state, name));

/** True if only one host could run each task, so that no two sides can. */
function isBoundToOneHost(state: State, job: Service): boolean {
  if (isGlobal(job.spec) || job.slots.every((slot) => isBoundByData(state, job, slot))) return true;
  const suits = (host: HostId): boolean =>
    unmetConstraint(hostAttributes(state, host), job.constraints) === null;
  return presentHosts(state).filter(suits).length <= 1;
}

export const leavesTicksToOthers = (state: State, job: Service): boolean =>
  2 * unheardHosts(state).length > countedHosts(state).length && !isBoundToOneHost(state, job);
