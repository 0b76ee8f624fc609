/** Has the agent install, set aside and delete data, and records the results. */

import type { LocalStandby, StandbyAction } from '../../base/contract/standby.ts';
import type { IncomingEvent } from '../../base/input.ts';
import { hash32 } from '../../base/random.ts';
import { emit, log, type State } from '../../base/state.ts';
import { hlcWall } from '../../base/time.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { recordAbandonedLastWrite, undatedAbandonedCopies } from '../../model/volumes/abandoned.ts';
import {
  recordedFailovers,
  recordSetAside,
  setAsideName,
  setAsideVolumes,
} from '../../model/volumes/aside.ts';
import {
  isCopySuperseded,
  lastFailoverStamp,
  ownCopy,
  recordCopyGone,
  volumeHome,
  writeCopy,
} from '../../model/volumes/home.ts';
import { latestHomeRow } from '../../model/volumes/home-row.ts';
import { copyVolumeHostnames } from '../../model/volumes/hostnames.ts';
import { slotVolumes } from '../../model/volumes/of-slot.ts';
import { formerPrimary, mustInstallStandby } from '../../model/volumes/volume-failover.ts';
import type { SetAsideInfo } from '../../rows/records/copy.ts';
import { isVolumeMountedHere, ownFinalMark } from './final.ts';
import { isHomeConfirmed } from './lease.ts';
import { primaryCopyOf, volumeSetOf } from './sets.ts';
import { noteStoredStandbys, standbyDisposal } from './standby-host.ts';

const RETRY_MS = 5_000;
/** An action may have to finish a large journal first. */
const TIMEOUT_MS = 10 * 60_000;

/** The volumes of one failover have one stamp, and the action of each needs an id of its own. */
const saltOf = (volume: string): number => hash32(volume) % 2 ** 24;

const volumeOfAction = (action: StandbyAction): string => (action.do === 'follow' ? '' : action.volume);

/** True unless the last action of this volume has just failed. */
export const mayTryStandbyAction = ({ now, standbys }: State, volume: string): boolean =>
  now - (standbys.failures.get(volume)?.at ?? Number.NEGATIVE_INFINITY) >= RETRY_MS;

export function beginStandbyAction(state: State, action: StandbyAction): void {
  // The row comes first. Otherwise a crash after the rename would leave a volume that no command shows.
  if ('as' in action) recordSetAside(state, action.as, describe(state, action));
  const token = state.nextToken++;
  state.standbys.actions.set(token, action);
  emit(state, { kind: 'duty', type: 'standby', action, timeoutMs: TIMEOUT_MS, token });
}

/** Has the agent look up the last write of an abandoned copy, once the tasks on it have ended (rule D5). */
export function askLastWriteOfAbandoned(state: State): void {
  const { local, standbys } = state;
  const isAble = local.isReady && local.nextEpoch === null && local.engine !== null && local.hasInventory;
  if (!isAble || standbys.actions.size > 0) return;
  const due = undatedAbandonedCopies(state).find(
    ({ volume }) => mayTryStandbyAction(state, volume) && !isVolumeMountedHere(state, volume),
  );
  if (due) beginStandbyAction(state, { do: 'date', volume: due.volume });
}

/**
 * Names data that is set aside by the time until which it was in use. An action repeated after a crash gets
 * the same name.
 */
function nameForFormerData(state: State, volume: string): string {
  const { takeover: stamp, at } = formerData(state, volume);
  const isSame = (other: SetAsideInfo | undefined): boolean =>
    other?.takeover === stamp && other?.kind !== 'restore';
  if (stamp === undefined) return setAsideName(state, volume, at, isSame);
  const begun = setAsideVolumes(state).find(
    (one) => one.of === volume && one.host === state.self && isSame(one),
  );
  // An install notes its name only afterwards, so that name must not depend on what this agent remembers.
  const time = at === 0 || mustInstallStandby(state, volume) ? hlcWall(stamp) : at;
  return begun?.name ?? setAsideName(state, volume, time, isSame);
}

export function dueStandbyAction(state: State, volume: string): StandbyAction | null {
  const failover = lastFailoverStamp(state, volume);
  const aside = (): string => nameForFormerData(state, volume);
  if (mustInstallStandby(state, volume)) {
    const { awaitsLease, fromAside } = latestHomeRow(state.table, volume) ?? {};
    if (awaitsLease && !isHomeConfirmed(state, volume)) return null;
    const mounted = volumeSetOf(state, volume).users.flatMap(({ service, slot }) =>
      slotVolumes(state, service, slot),
    );
    const labels = mounted.find(({ name }) => name === volume)?.how.labels;
    const id = failover + saltOf(volume);
    return {
      do: 'install',
      id,
      volume,
      aside: aside(),
      ...(labels && { labels }),
      ...(fromAside && { from: fromAside }),
    };
  }
  // The data stays in its place until the standby is installed, so that `volume use` can still go back to it.
  const isReplaced = primaryCopyOf(state, volume) !== null || volumeHome(state, volume) === null;
  if (isCopySuperseded(state, volume, state.self) && isReplaced && !isVolumeMountedHere(state, volume))
    return { do: 'set-aside', volume, as: aside() };
  const held = state.standbys.held?.get(volume);
  const fate = held && standbyDisposal(state, held);
  if (fate === 'keep')
    return {
      do: 'keep',
      volume,
      as: setAsideName(
        state,
        volume,
        held?.takenAt ?? 0,
        (other) => (other?.kind ?? 'standby') === 'standby',
      ),
    };
  return fate ? { do: 'discard', volume } : null;
}

/** Describes this host's copy from before the last failover. `writtenAt`: the last change of its files. */
function formerData(state: State, of: string, writtenAt = 0): SetAsideInfo {
  const since = ownCopy(state, of)?.takeover ?? 0;
  const taken = recordedFailovers(state)
    .filter(({ volume, fromId, stamp }) => volume === of && fromId === state.self && stamp > since)
    .toSorted((a, b) => b.stamp - a.stamp)[0];
  // A former primary that takes over again has set its data aside long ago, and that volume must keep its
  // description.
  const isDealtWith = ownCopy(state, of)?.gone === true && mustInstallStandby(state, of);
  if (isDealtWith || (!taken && formerPrimary(state, of) !== state.self))
    return {
      of,
      kind: 'copy',
      at: writtenAt || (ownCopy(state, of)?.since ?? hlcWall(lastFailoverStamp(state, of))),
    };
  // After a loss of power the times of files may lack the last seconds.
  let at = Math.max(writtenAt, state.standbys.leases.ranUntil.get(of) ?? taken?.until ?? 0);
  if (taken?.finalMark !== undefined) {
    const syncedAt = taken.until ?? 0;
    const isUntouched = ownFinalMark(state, of) === taken.finalMark && writtenAt <= syncedAt;
    // The failover becomes a problem only if the time is in a later second than the reported one, so add a
    // second (rule D43).
    at = isUntouched ? syncedAt : Math.max(at, syncedAt + 1_000);
  }
  return { of, kind: 'owner', at, takeover: taken?.stamp ?? lastFailoverStamp(state, of) };
}

function describe(
  state: State,
  action: Exclude<StandbyAction, { do: 'follow' }>,
  writtenAt?: number,
): SetAsideInfo {
  const of = action.volume;
  return action.do === 'keep'
    ? { of, kind: 'standby', at: state.standbys.held?.get(of)?.takenAt ?? 0 }
    : formerData(state, of, writtenAt);
}

function tellAside(state: State, as: string, aside: SetAsideInfo): void {
  recordSetAside(state, as, aside);
  emitEvent(state, { kind: 'volume.set-aside', detail: aside.of, cause: `it is now the volume ${as}` });
}

export function onStandbyOutcome(
  state: State,
  { token, outcome }: Extract<IncomingEvent, { kind: 'duty' }>,
): void {
  const { standbys } = state;
  const action = standbys.actions.get(token);
  if (!action) return;
  const volume = volumeOfAction(action);
  standbys.actions.delete(token);
  state.dirty.works = true;
  if (outcome.ok) {
    standbys.failures.delete(volume);
    return finish(state, action, outcome.result);
  }
  if (standbys.failures.get(volume)?.error !== outcome.error)
    log(state, 'warn', 'an operation on a standby copy failed', {
      job: action.do,
      volume,
      error: outcome.error,
    });
  standbys.failures.set(volume, { error: outcome.error, at: state.now });
  // The action may have been based on an outdated list of the copies, so have the agent list them again.
  standbys.sends = null;
}

function finish(state: State, action: StandbyAction, result: unknown): void {
  if (action.do === 'follow') return noteStoredStandbys(state, result as LocalStandby[]);
  const { volume } = action;
  const { isKept, writtenAt } = (result ?? {}) as { isKept?: boolean; writtenAt?: number };
  if (action.do === 'date') return recordAbandonedLastWrite(state, volume, writtenAt ?? 0);
  const aside = describe(state, action, writtenAt);
  if (action.do === 'install') {
    if (isKept) tellAside(state, action.aside, aside);
    writeCopy(state, volume, action.id - saltOf(volume));
    if (action.from) copyVolumeHostnames(state, action.from, volume);
    if (action.from) return void recordCopyGone(state, action.from);
  } else if (action.do === 'keep') tellAside(state, action.as, aside);
  else if (action.do === 'set-aside') {
    if (isKept) tellAside(state, action.as, aside);
    else recordCopyGone(state, action.as);
    return void recordCopyGone(state, volume);
  }
  state.standbys.held?.delete(volume);
}
