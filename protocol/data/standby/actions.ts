/** Has the agent install, set aside and delete data, and records the results. */
import type { HeldCopy, StandbyAction } from '../../contract/standby.ts';
import { happened } from '../../events.ts';
import type { Event } from '../../input.ts';
import { hash32 } from '../../random.ts';
import { entriesOf } from '../../records/table.ts';
import { volumeId } from '../../records/volume.ts';
import { slotService, splitClaimId } from '../../slot.ts';
import { emit, log, type State } from '../../state.ts';
import { hlcWall, isoText, type Millis } from '../../time.ts';
import { homeOf, isSuperseded, lastTakeover, noteGone, ownCopy, writeCopy } from '../volumes/home.ts';
import { volumesOf } from '../volumes/of-slot.ts';
import { mustInstall } from '../volumes/takeover.ts';
import { fateOf, noteHeld } from './keeper.ts';
import { setOf, sourceOf } from './sets.ts';

const RETRY_MS = 5_000;
/** An action may have to finish a large journal first. */
const TIMEOUT_MS = 10 * 60_000;
/** Leaves room for the end of a set-aside name. */
const MAX_STEM = 98;

/** The volumes of one takeover have one stamp, and the action of each needs an id of its own. */
const saltOf = (volume: string): number => hash32(volume) % 2 ** 24;

const volumeOfAction = (action: StandbyAction): string => (action.do === 'follow' ? '' : action.volume);

/** True unless the last action of this volume has just failed. */
export const mayTry = ({ now, standbys }: State, volume: string): boolean =>
  now - (standbys.failures.get(volume)?.at ?? Number.NEGATIVE_INFINITY) >= RETRY_MS;

export function beginAction(state: State, action: StandbyAction): void {
  // The row comes first. Otherwise a crash after the rename would leave a volume that no command shows.
  if ('as' in action) noteAside(state, action.as);
  const token = state.nextToken++;
  state.standbys.actions.set(token, action);
  emit(state, { kind: 'duty', type: 'standby', action, timeoutMs: TIMEOUT_MS, token });
}

/** Returns the action that is due for a volume on this host. */
export function actionFor(state: State, volume: string): StandbyAction | null {
  const takeover = lastTakeover(state, volume);
  const aside = (): string => asideName(state, volume, hlcWall(takeover));
  if (mustInstall(state, volume)) {
    const mounted = setOf(state, volume).users.flatMap(({ service, slot }) =>
      volumesOf(state, service, slot),
    );
    const labels = mounted.find(({ name }) => name === volume)?.how.labels;
    const id = takeover + saltOf(volume);
    return { do: 'install', id, volume, aside: aside(), ...(labels && { labels }) };
  }
  // The data stays in its place until the standby is installed, so that `volume use` can still go back to it.
  const isReplaced = sourceOf(state, volume) !== null || homeOf(state, volume) === null;
  if (isSuperseded(state, volume, state.self) && isReplaced && !isMounted(state, volume))
    return { do: 'set-aside', volume, as: aside() };
  const held = state.standbys.held?.get(volume);
  const fate = held && fateOf(state, held);
  if (fate === 'keep') return { do: 'keep', volume, as: asideName(state, volume, held?.takenAt ?? 0) };
  return fate ? { do: 'discard', volume } : null;
}

/** True if a container of a task with this volume runs here, or is about to. */
function isMounted(state: State, volume: string): boolean {
  const { containers, work } = state.local;
  const slots = [
    ...[...containers.values()].flatMap((seen) =>
      seen.state === 'running' ? splitClaimId(seen.claim).slot : [],
    ),
    ...[...work.values()].flatMap(({ phase, slot }) => (phase === 'starting' ? slot : [])),
  ];
  return slots.some((slot) => {
    const service = state.services.get(slotService(slot));
    return service !== undefined && volumesOf(state, service, slot).some(({ name }) => name === volume);
  });
}

/** Returns `NAME-aside-20260301-140500`, with the first second from `at` on that no other host has used. */
function asideName(state: State, volume: string, at: Millis): string {
  const digits = isoText(at).replace(/\D/g, '').slice(-17);
  const name = `${volume.slice(0, MAX_STEM)}-aside-${digits.slice(0, 8)}-${digits.slice(8, 14)}`;
  const isTaken = entriesOf(state.table, 'copy', volumeId(name)).length > 0 && !ownCopy(state, name);
  return isTaken ? asideName(state, volume, at + 1_000) : name;
}

function noteAside(state: State, name: string): void {
  if (ownCopy(state, name)?.gone !== false) writeCopy(state, name);
}

function tellAside(state: State, volume: string, as: string): void {
  noteAside(state, as);
  happened(state, { kind: 'volume.set-aside', detail: volume, cause: `it is now the volume ${as}` });
}

export function onActionEnded(state: State, { token, outcome }: Extract<Event, { kind: 'duty' }>): void {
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
    log(state, 'warn', 'work on a standby copy has failed', {
      job: action.do,
      volume,
      error: outcome.error,
    });
  standbys.failures.set(volume, { error: outcome.error, at: state.now });
  // The action may have rested on an old list of the copies.
  standbys.sends = null;
}

function finish(state: State, action: StandbyAction, result: unknown): void {
  if (action.do === 'follow') return noteHeld(state, result as HeldCopy[]);
  const { volume } = action;
  if (action.do !== 'set-aside') state.standbys.held?.delete(volume);
  if (action.do === 'install') {
    if ((result as { isKept: boolean }).isKept) tellAside(state, volume, action.aside);
    writeCopy(state, volume, action.id - saltOf(volume));
  } else if (action.do === 'keep') tellAside(state, volume, action.as);
  else if (action.do === 'set-aside') {
    if ((result as { isKept: boolean }).isKept) tellAside(state, volume, action.as);
    else noteGone(state, action.as);
    noteGone(state, volume);
  }
}
