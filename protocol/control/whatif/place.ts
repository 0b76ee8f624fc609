/**
 * Runs the auctions of all open slots of a simulation, with the filters, the scores and the order of real
 * auctions.
 */

import { candidatesOf, placementRequest } from '../../auction/candidates/candidates.ts';
import type { Candidate } from '../../auction/filters/filter.ts';
import { filterRefusal } from '../../auction/filters/index.ts';
import { finishedJobRecord } from '../../auction/jobs/finished.ts';
import { interruptedClaim } from '../../auction/jobs/interrupted.ts';
import { queuedJobSlots } from '../../auction/jobs/turns.ts';
import { type Nomination, nominateAmong } from '../../auction/placement/nominate.ts';
import { handOverRemoteVolumes } from '../../auction/placement/pass-on.ts';
import { hasOneOffBegun } from '../../auction/slots/one-off.ts';
import { desiredSlots, type SlotView, viewSlot } from '../../auction/slots/slots.ts';
import type { HostId } from '../../base/identity.ts';
import { slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { hasVolumes, remoteVolumesOf } from '../../model/volumes/of-slot.ts';
import { removeRow } from '../../rows/records/table.ts';
import { MISSING_IMAGE_FILTER, type ReportedImageCopies, whyImageUnavailable } from './images.ts';
import { stateAsHost, writableTable } from './scenario.ts';

/** A computation that pauses often, so that the agent can do its other work in between. */
export type PausableComputation<T> = Generator<void, T, void>;

/** A slot that needs a task and has no holder. */
export interface VacantSlot {
  service: Service;
  /** the slot before the auctions */
  view: SlotView;
  /** null: hosts may not bid for the slot */
  nomination: Nomination | null;
}

interface Auctions {
  trial: State;
  copies: ReportedImageCopies;
  candidates: Candidate[];
}

/** Lists the vacancies in the order in which all hosts place them. */
export function* listVacantSlots(trial: State): PausableComputation<VacantSlot[]> {
  const vacancies: VacantSlot[] = [];
  for (const service of [...trial.services.values()].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    const queue = queuedJobSlots(trial, service);
    for (const slot of desiredSlots(trial, service)) {
      const view = viewSlot(trial, service, slot);
      if (!view.holder && !queue.has(slot) && !finishedJobRecord(trial, service, slot))
        vacancies.push({ service, view, nomination: null });
    }
    yield;
  }
  return vacancies;
}

/**
 * Sets the nomination of each open vacancy. Tasks that follow another task or a volume get further rounds.
 */
export function* simulateAuctions(
  trial: State,
  copies: ReportedImageCopies,
  vacancies: readonly VacantSlot[],
): PausableComputation<void> {
  let open = vacancies.filter(
    ({ service, view }) =>
      view.open && !hasOneOffBegun(trial, service, view.slot) && !interruptedClaim(trial, service, view),
  );
  if (open.length === 0) return;
  const auctions: Auctions = { trial, copies, candidates: candidatesOf(trial) };
  for (let round = 0; open.length > 0; round++) {
    let previous: VacantSlot | undefined;
    for (const vacancy of open) {
      yield;
      if (round > 0) passOn(auctions, vacancy);
      vacancy.nomination = sameRefusal(trial, previous, vacancy) ?? auction(auctions, vacancy);
      trial.openSlots.set(vacancy.view.slot, { since: trial.now, expected: vacancy.nomination.expected });
      previous = vacancy;
    }
    const [placed, left] = [open.filter(isPlaced), open.filter((one) => !isPlaced(one))];
    if (round > 0 && placed.length === 0) return;
    // A drained host releases a task once its replacement runs. Only then may co-located tasks follow.
    for (const { view } of placed)
      if (trial.groups.has(view.slot))
        for (const { row } of view.leaving) removeRow(writableTable(trial), row);
    open = left.filter((one) => isTied(trial, one));
  }
}

const isPlaced = ({ nomination }: VacantSlot): boolean => nomination?.expected != null;

/** Returns true if other tasks, data or an older container have a say in where the task runs. */
const isTied = ({ groups, table }: State, { service, view }: VacantSlot): boolean =>
  groups.has(view.slot) || hasVolumes(service) || table.unnamedBySlot.has(view.slot) || view.older.length > 0;

/**
 * Repeats the refusals of the previous replica. Otherwise a thousand replicas that do not fit would cost a
 * thousand auctions.
 */
function sameRefusal(trial: State, previous: VacantSlot | undefined, vacancy: VacantSlot): Nomination | null {
  if (previous?.service !== vacancy.service || isPlaced(previous) || isGlobal(vacancy.service.spec))
    return null;
  return isTied(trial, previous) || isTied(trial, vacancy) ? null : previous.nomination;
}

/**
 * A host that cannot get the image may win a real auction, but then fails and leaves the task to the other
 * hosts.
 */
function auction(
  { trial, copies, candidates }: Auctions,
  { service, view: { slot } }: VacantSlot,
): Nomination {
  const possible = isGlobal(service.spec)
    ? candidates.filter(({ host }) => host === slotIndex(slot))
    : candidates;
  const lacking: Nomination['refused'] = [];
  const able = possible.filter((candidate) => {
    const reason = whyImageUnavailable(trial, copies, service, candidate.host);
    if (reason === null || filterRefusal(candidate, placementRequest(trial, service, slot))) return true;
    lacking.push({ host: candidate.host, filter: MISSING_IMAGE_FILTER, reason });
    return false;
  });
  const nomination = nominateAmong(trial, able, service, slot);
  return { ...nomination, refused: [...nomination.refused, ...lacking] };
}

/** Lets drained hosts hand over their volumes on a file server. */
function passOn({ trial, candidates }: Auctions, { service, view }: VacantSlot): void {
  const homes = remoteVolumesOf(service).flatMap((name): HostId | [] => volumeHome(trial, name) ?? []);
  for (const home of new Set(homes))
    if (isDrained(trial, home) && liveHosts(trial).includes(home))
      handOverRemoteVolumes(stateAsHost(trial, home), service, view.slot, () => candidates);
}
