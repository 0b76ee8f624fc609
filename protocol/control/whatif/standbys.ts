/** Tells what the standby copy of a task's data would do in a simulation. */

import { whyNoFailover } from '../../auction/standby/fail-over.ts';
import { VOLUME_LEASE_GRANT_MS } from '../../auction/standby/lease.ts';
import { volumeSetOf } from '../../auction/standby/sets.ts';
import { splitSyncWarnings } from '../../auction/standby/together.ts';
import { volumesWithStandbyRows } from '../../auction/standby/write.ts';
import { formatInterval } from '../../base/formats/auto-update.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { hostName, liveHosts, presentHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { failoverCommand } from '../../model/volumes/failover-name.ts';
import { whyTwoWriters } from '../../model/volumes/handover.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import {
  bestStandby,
  type StandbySyncTimes,
  standbyPlan,
  volumeToFailOver,
} from '../../model/volumes/standbys.ts';
import { formatDuration } from '../../rows/trust/certificate.ts';

const ageText = (ms: Millis): string => (ms < 300_000 ? `${Math.ceil(ms / 1_000)} s` : formatDuration(ms));

/** Null if no live host would have a standby, or if the host with the data is only drained. */
export function describeStandbyFailover(
  trial: State,
  slot: Slot,
  times: StandbySyncTimes,
): { text: string; isAuto?: true } | null {
  const volume = volumeToFailOver(trial, slot);
  if (volume === undefined) return null;
  const [home, best] = [volumeHome(trial, volume), bestStandby(trial, volume)];
  if (home === null || !best || !isLostHost(trial, home)) return null;
  const takenAt = times.get(best.host)?.get(volume);
  if (times.has(best.host) && takenAt === undefined) return null;
  const ageMs = takenAt === undefined ? best.lostMs : Math.abs(trial.wall - takenAt);
  const copy = `its standby on ${hostName(trial, best.host)} is ${takenAt === undefined ? 'at most ' : ''}${ageText(ageMs)} old`;
  const set = volumeSetOf(trial, volume);
  const { settings } = set;
  const why = best.fault ?? whyNoFailover(trial, set, volume, best.host);
  if (why !== null) return { text: `${copy}, but failover would not be possible: ${why}` };
  if (whyTwoWriters(trial, [volume], best.host) !== null)
    return {
      text: `${copy}, but \`${failoverCommand(trial, volume)}\` would need --force, since the primary might still be writing`,
    };
  const isAuto =
    settings?.isAuto &&
    ageMs <= settings.maxAgeMs &&
    isOperator(trial, best.host) &&
    (!settings.isFenced || standbyPlan(trial, volume)?.fence?.heirs.includes(best.host)) &&
    2 * liveHosts(trial).length > presentHosts(trial).length;
  return isAuto
    ? {
        text: `${copy}, and failover would happen after ${formatInterval(Math.max(settings.afterMs, settings.isFenced ? VOLUME_LEASE_GRANT_MS : 0))}`,
        isAuto: true,
      }
    : { text: `${copy}, and \`${failoverCommand(trial, volume)}\` would fail over to it` };
}

/**
 * Says which volumes of the lost hosts would be restored to a different point in time than the rest of their
 * stack, and which tasks would be frozen.
 */
export function whatIfStandbyNotes(trial: State, lose: readonly HostId[]): string[] {
  const isLost = (volume: string): boolean => lose.includes(volumeHome(trial, volume) ?? '');
  const moments = [...new Set([...trial.services.values()].map(({ stack }) => stack))]
    .flatMap((stack) => splitSyncWarnings(trial, stack))
    .flatMap(({ volumes, text }) => (volumes.some(isLost) ? text : []));
  const live = liveHosts(trial);
  const frozen = volumesWithStandbyRows(trial).filter((volume) => {
    const isUnheard = standbyPlan(trial, volume)?.fence?.heirs.some((host) => !live.includes(host));
    return isUnheard && !isLost(volume) && 2 * live.length <= presentHosts(trial).length;
  });
  const until = 'until a host returns or you resume them with `shoal failover STACK --force`';
  return frozen.length > 0
    ? [...moments, `the tasks that use ${frozen.join(', ')} would be paused ${until}`]
    : moments;
}
