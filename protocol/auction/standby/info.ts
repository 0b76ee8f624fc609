/** Describes the standbys of a volume for operators. */

import type { StandbyInfo } from '../../base/contract/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { hostName, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { isHostGone } from '../../model/volumes/advice.ts';
import { type KnownStandby, standbyPlan, standbyRow, standbysOf } from '../../model/volumes/standbys.ts';
import type { StandbyPlan } from '../../rows/records/standby.ts';
import { whyTooFewStandbys } from './choose.ts';
import {
  allVolumesWantingStandby,
  primaryCopyOf,
  standbyLateAfterMs,
  type VolumeSet,
  volumeSetsOf,
} from './sets.ts';
import { standbyAgeMs } from './standby-host.ts';
import { jointlySyncedSet } from './together.ts';
import { volumesWithStandbyRows } from './write.ts';

type Copy = StandbyInfo['copies'][number];

/** A new plan's first copies are late after three intervals, or after this time if an obstacle is known. */
const HINDERED_MS = 60_000;

/** Lists the volumes that are to have standbys, or still have one. */
export function volumesWithStandby(state: State): string[] {
  const asked = volumeSetsOf(state, allVolumesWantingStandby(state)).flatMap(({ volumes }) => volumes);
  const held = volumesWithStandbyRows(state).filter((volume) => standbysOf(state, volume).length > 0);
  return [...new Set([...asked, ...held])].sort();
}

/** Null: the volume has no standby, and is not to have one. */
export function standbyInfoOf(state: State, volume: string): StandbyInfo | null {
  const held = standbysOf(state, volume);
  if (held.length === 0 && allVolumesWantingStandby(state).length === 0) return null;
  const set = jointlySyncedSet(state, volume);
  const settings = set.volumes.includes(volume) ? set.settings : null;
  if (!settings && held.length === 0) return null;
  const plan = standbyPlan(state, volume);
  const standbyHosts = (plan?.keepers ?? []).filter((host) => !isHostGone(state, host));
  const hosts = new Set([...standbyHosts, ...held.map(({ host }) => host)]);
  const copies = [...hosts].map((host) =>
    copyInfo(
      state,
      volume,
      host,
      standbyHosts.includes(host),
      held.find((one) => one.host === host),
    ),
  );
  const primary = primaryCopyOf(state, volume)?.host;
  const isHeard =
    primary !== undefined && !isLostHost(state, primary) && hostState(state, primary) !== 'unknown';
  const about = { settings, volumes: set.volumes, copies };
  if (!settings || !isHeard) return { ...about, isLate: false, why: null };
  const why = whyBehind(state, set, primary, plan);
  const graceMs = Math.min(
    standbyLateAfterMs(settings.everyMs),
    why === null ? Number.POSITIVE_INFINITY : HINDERED_MS,
  );
  const isDue = plan !== null && Math.abs(state.wall - plan.since) >= graceMs;
  const isLate = isDue && copies.filter(({ stage }) => stage === 'current').length < settings.copies;
  const unready = isLate
    ? standbyHosts.find((host) => typeof standbyRow(state, volume, host)?.accepts !== 'number')
    : undefined;
  const ofStandbyHost =
    unready &&
    `${hostName(state, unready)} does not accept copies: \`${shoalCommand('host', 'logs', hostName(state, unready))}\` says why`;
  return { ...about, isLate, why: why ?? ofStandbyHost ?? null };
}

function copyInfo(
  state: State,
  volume: string,
  host: HostId,
  isStandbyHost: boolean,
  held: KnownStandby | undefined,
): Copy {
  const fault = held?.fault ?? null;
  const about = { host: hostName(state, host), hostId: host, state: hostState(state, host), fault };
  if (!held) return { ...about, stage: 'first', takenAt: null, lostMs: null };
  const stage = !isStandbyHost
    ? 'former'
    : held.isCurrent && liveHosts(state).includes(host)
      ? 'current'
      : 'behind';
  if (!held.isCurrent) return { ...about, stage, takenAt: held.takenAt, lostMs: held.lostMs };
  const own = host === state.self ? state.standbys.held?.get(volume) : undefined;
  return {
    ...about,
    stage,
    takenAt: own?.takenAt ?? null,
    lostMs: own ? Math.ceil(standbyAgeMs(state, own)) : held.lostMs,
  };
}

function whyBehind(state: State, set: VolumeSet, primary: HostId, plan: StandbyPlan | null): string | null {
  const name = hostName(state, primary);
  if (!liveHosts(state).includes(primary))
    return `${name} is ${hostState(state, primary)}, so it cannot sync`;
  if (!plan || !set.settings) return null;
  const away = plan.keepers.find((host) => !liveHosts(state).includes(host));
  if (away !== undefined)
    return `${hostName(state, away)}, which keeps a standby, is ${hostState(state, away)}`;
  return plan.error ?? whyTooFewStandbys(state, set, set.settings, primary, plan.keepers);
}
