import { whyNoVolumeLease } from '../../../auction/standby/fence.ts';
import { stopAllowanceMs } from '../../../auction/start-order/stopping.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { elideMiddle } from '../../../base/text/shorten.ts';
import { hostArgument, liveHosts } from '../../../membership/verdict/view.ts';
import { latestHomeRow } from '../../../model/volumes/home-row.ts';
import { servicesUsingVolume, slotVolumes } from '../../../model/volumes/of-slot.ts';
import { formerPrimary, mustInstallStandby } from '../../../model/volumes/volume-failover.ts';
import { type StartGate, waitAtGate } from './gate.ts';

const MAX_ERROR = 200;

/**
 * True after an undo or a revert, until the live former primary has stopped its tasks and set its data aside
 * (rule D31). The wait has a limit, since that host may be unable to rename its folder.
 */
function isBeingGivenUp(state: State, volume: string): boolean {
  const home = latestHomeRow(state.table, volume);
  if (!home?.fromAside || home.awaitsLease) return false;
  if (!liveHosts(state).includes(formerPrimary(state, volume) ?? '')) return false;
  return Math.abs(state.wall - home.since) < stopAllowanceMs(state, servicesUsingVolume(state, volume));
}

/**
 * Waits after a failover until the standby is in the volume's place (rule F4), and for the lease on a fenced
 * volume (rule F8).
 */
export const failoverGate: StartGate = (state, { service, work }) => {
  const volumes = slotVolumes(state, service, work.slot).map(({ name }) => name);
  const volume = volumes.find((name) => mustInstallStandby(state, name));
  if (volume === undefined) {
    const busy = volumes.find((name) => isBeingGivenUp(state, name));
    if (busy !== undefined) return waitAtGate(`the previous primary of ${busy} to stop writing`);
    const why = whyNoVolumeLease(state, volumes);
    return why === null ? 'go' : { wait: { kind: 'other-writer', text: `waiting: ${why}` } };
  }
  const error = state.standbys.failures.get(volume)?.error;
  if (error === undefined) return waitAtGate(`the standby copy of ${volume} to be installed`);
  // The former primary does not resume by itself, but has its data until the standby is installed.
  const commands = volumes.flatMap((name) => {
    const former = formerPrimary(state, name);
    return former ? `\`${shoalCommand('volume', 'use', name, hostArgument(state, former))}\`` : [];
  });
  const back = commands.length > 0 ? `; to go back to the previous data, run ${commands.join(' and ')}` : '';
  const text = `the failover to the standby copy of ${volume} failed: ${elideMiddle(error, MAX_ERROR)}${back}`;
  return { wait: { kind: 'other-writer', text } };
};
