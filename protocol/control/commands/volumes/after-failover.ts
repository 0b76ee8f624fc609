/** Keeps or undoes the failover of a stack (rules D28, D31). */

import { forcedFailoverWarning } from '../../../auction/standby/fail-over.ts';
import { recordVolumeRewinds, type VolumeRewind } from '../../../auction/standby/older-data.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { FailoverPlan } from '../../../base/contract/failovers.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { hlcWall } from '../../../base/time.ts';
import { formatUtc } from '../../../base/words/volume-info.ts';
import { hostArgument, hostName, hostState } from '../../../membership/verdict/view.ts';
import { isFailure } from '../../../model/services/find.ts';
import {
  closeAbandonedWrites,
  recordAbandonedCopy,
  volumesLeftWith,
} from '../../../model/volumes/abandoned.ts';
import { isHostGone } from '../../../model/volumes/advice.ts';
import {
  allVolumeFailovers,
  closeFailovers,
  type FailoverWithAside,
  isOpenFailover,
  type SetAsideVolume,
  setAsideVolumes,
} from '../../../model/volumes/aside.ts';
import { describeLostWrites, isFailoverUndoable, stackOfFailover } from '../../../model/volumes/failovers.ts';
import { handoverWarnings, whyTwoWriters } from '../../../model/volumes/handover.ts';
import {
  copyLeftBehindAt,
  homeChosenAt,
  lastFailoverStamp,
  volumeHome,
  writeHome,
} from '../../../model/volumes/home.ts';
import { volumeLabel } from '../../../model/volumes/of-slot.ts';
import { partialRevertWarnings, setAsideOriginAndTime } from '../../../model/volumes/way-back.ts';
import { olderDataWarnings } from '../../../views/queries/lost-jobs.ts';
import { failOverToSetAside, refuseTwoWriters, whyNotRevertible } from './aside.ts';
import { stackHasNoneRefusal } from './failover.ts';
import { requestFreshBackups } from './renew-backups.ts';

/** The failovers of volumes from one host count as one if they date its loss within this time. */
const SAME_LOSS_MS = 60_000;

/** The newest comes first. */
const failoversOf = (state: State, stack: string): FailoverWithAside[] =>
  allVolumeFailovers(state)
    .filter((one) => stackOfFailover(state, one) === stack)
    .sort((a, b) => b.stamp - a.stamp);

/**
 * Leaves out the files that a restore has replaced, and a standby from after the last failover, which may be
 * a last copy (rule F6).
 */
function leftBehind(state: State, failovers: FailoverWithAside[]): SetAsideVolume[] {
  return setAsideVolumes(state).filter(({ of, kind, at, isGone }) => {
    if (isGone || kind === 'restore' || !failovers.some(({ volume }) => volume === of)) return false;
    // The stamp is later than the failover if the clocks had been set back (rule R18).
    const latestAt = homeChosenAt(state, of) + state.config.tunables.maxClockSkewMs;
    return kind === 'owner' || at <= Math.min(hlcWall(lastFailoverStamp(state, of)), latestAt);
  });
}

/**
 * Describes the writes in these set-aside volumes: one time span for each failover or undo, the oldest first.
 */
function writesIn(asides: readonly SetAsideVolume[], failovers: readonly FailoverWithAside[]): string[] {
  const own = failovers.filter(({ aside }) => asides.some(({ name }) => name === aside?.name));
  const spans = [...Map.groupBy(own, ({ stamp }) => stamp).values()].map(describeLostWrites);
  return [...new Set(spans)].reverse();
}

export function planKeepFailover(state: State, stack: string): FailoverPlan | Failure {
  const all = failoversOf(state, stack);
  if (all.length === 0)
    return stackHasNoneRefusal(state, stack, 'has not failed over, so there is nothing to keep');
  const open = all.filter(isOpenFailover);
  // Keeping a later failover decides nothing about the writes that an earlier undo has set aside.
  const undone = all
    .filter(({ isUndo, aside }) => isUndo && aside?.isGone === false)
    .filter(({ volume, stamp }) => stamp !== lastFailoverStamp(state, volume));
  const asides = leftBehind(state, all).filter(
    ({ name }) => !undone.some(({ aside }) => aside?.name === name),
  );
  const reached = asides.filter(({ host }) => hostState(state, host) === 'alive');
  const notes = [
    ...open.flatMap(({ aside, from, fromId }) =>
      aside || isHostGone(state, fromId)
        ? []
        : `if ${from} returns, its data is set aside, and you get an alert if it has later writes`,
    ),
    ...undone.map(
      (one) =>
        `an undo has set aside ${describeLostWrites([one])}, and only \`${shoalCommand('volume', 'rm', one.aside?.name ?? 'NAME')}\` deletes them`,
    ),
    ...asides.flatMap((one) =>
      reached.includes(one) ? [] : `${one.name} stays on ${hostName(state, one.host)}, which does not answer`,
    ),
  ];
  return {
    cost: `${stack} keeps its present data${open.length > 0 ? `, without ${describeLostWrites(open)}` : ''}`,
    danger: null,
    volumes: [],
    setAside: reached.map(({ name }) => name).sort(),
    setAsideWrites: writesIn(reached, all),
    notes: [...new Set(notes)],
  };
}

export function keepFailover(state: State, stack: string): FailoverPlan | Failure {
  const plan = planKeepFailover(state, stack);
  if (!isFailure(plan)) closeFailovers(state, failoversOf(state, stack).filter(isOpenFailover));
  return plan;
}

interface FormerData {
  asides: SetAsideVolume[];
  /** the volumes that a backup or an earlier copy has replaced, and that their former host still has */
  copies: string[];
}

/** Returns the former data of the newest open failover, or else of the last one, which was kept. */
function formerData(state: State, stack: string): FormerData | Failure {
  const all = failoversOf(state, stack);
  const undoable = all.filter((one) => isFailoverUndoable(state, one));
  const last = undoable.find(isOpenFailover) ?? all[0];
  if (!last) return stackHasNoneRefusal(state, stack, 'has not failed over, so there is nothing to undo');
  if (!undoable.includes(last))
    return failure(
      'NOT_FOUND',
      `the last failover of ${stack} is already undone: \`shoal volume ls --all\` lists the data that was set aside`,
    );
  const together = undoable
    .filter(({ fromId }) => fromId === last.fromId)
    .filter((one) => isOpenFailover(one) || Math.abs((one.until ?? 0) - (last.until ?? 0)) < SAME_LOSS_MS);
  const gone = together.find(({ aside }) => aside?.isGone);
  if (gone)
    return failure(
      'NOT_FOUND',
      `${last.from} no longer has its data of ${gone.volume}: \`shoal backups\` shows whether there is a backup`,
    );
  if (together.some(({ aside, fromId }) => isHostGone(state, aside?.host ?? fromId)))
    return failure(
      'NOT_FOUND',
      `an undo needs the data on ${last.from}, which is no longer in the mesh: --keep accepts the loss`,
    );
  const asides = together.flatMap(({ aside }) => aside ?? []);
  if (asides.length < together.length) {
    const why =
      hostState(state, last.fromId) === 'alive'
        ? 'has not set it aside yet: try again in a moment'
        : 'does not answer: try again when it is back';
    return failure('BUSY', `an undo needs the data on ${last.from}, which ${why}`);
  }
  const copies = volumesLeftWith(state, stack, asides[0]!.host, last.since ?? hlcWall(last.stamp));
  const going = [...asides.map(({ of }) => of), ...copies];
  const [why] = asides.flatMap((one) => whyNotRevertible(state, going, one) ?? []);
  return why === undefined ? { asides, copies } : failure('BUSY', why);
}

const rewindsOf = (state: State, copies: readonly string[], host: HostId): VolumeRewind[] =>
  copies.map((volume) => ({ volume, since: copyLeftBehindAt(state, volume, host) }));

/** Says where an undo leaves the data that is in use. */
function presentDataNotes(state: State, { asides, copies }: FormerData): string[] {
  const which = copies.length > 0 ? ` of ${asides.map(({ of }) => volumeLabel(state, of)).join(', ')}` : '';
  const staying = copies.flatMap((volume) => {
    const home = volumeHome(state, volume);
    if (home === null) return [];
    const use = shoalCommand('volume', 'use', volume, hostArgument(state, home));
    return `the present data of ${volumeLabel(state, volume)} stays on ${hostName(state, home)}: \`${use}\` goes back to it`;
  });
  return [`the present data${which} is set aside, and nothing is deleted`, ...staying];
}

export function planUndoFailover(
  state: State,
  stack: string,
): ({ plan: FailoverPlan } & FormerData) | Failure {
  const former = formerData(state, stack);
  if (isFailure(former)) return former;
  const { asides, copies } = former;
  const { host } = asides[0]!;
  const there = hostName(state, host);
  const names = [...asides.map(({ of }) => of), ...copies].sort();
  const rewinds = rewindsOf(state, copies, host);
  const takeovers = asides.map(({ takeover = 0 }) => hlcWall(takeover));
  const since = Math.min(...takeovers, ...rewinds.map((one) => one.since));
  const why = whyTwoWriters(state, names, host);
  const labels = names.map((name) => volumeLabel(state, name));
  const loss = `${stack} goes back to its data on ${there}, and loses the writes since ${formatUtc(since)}, in ${labels.join(', ')}`;
  const plan = {
    cost: [
      loss,
      ...partialRevertWarnings(state, names),
      ...olderDataWarnings(state, [...asides.map(setAsideOriginAndTime), ...rewinds]),
    ].join('; '),
    danger: why === null ? null : forcedFailoverWarning(state, why, host),
    volumes: names.map((name) => ({ name, host: there })),
    setAside: [],
    notes: [
      ...presentDataNotes(state, former),
      ...(why === null ? handoverWarnings(state, names, host) : []),
    ],
  };
  return { plan, ...former };
}

export function undoFailover(state: State, stack: string, isForced: boolean): FailoverPlan | Failure {
  const planned = planUndoFailover(state, stack);
  if (isFailure(planned)) return planned;
  const { plan, asides, copies } = planned;
  const { host } = asides[0]!;
  const guarded = isForced ? [] : copies.map((of) => ({ of, host }));
  const refusal = refuseTwoWriters(state, guarded) ?? failOverToSetAside(state, asides, isForced);
  if (refusal) return refusal;
  const rewinds = rewindsOf(state, copies, host);
  for (const volume of copies) {
    closeAbandonedWrites(state, volume, host);
    recordAbandonedCopy(state, volume);
    writeHome(state, volume, host, true, { isByOperator: true });
  }
  recordVolumeRewinds(state, rewinds);
  requestFreshBackups(state, copies);
  return plan;
}
