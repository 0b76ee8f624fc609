/** Tells which data comes back with a set-aside volume (rule F10). */

import type { State } from '../../base/state.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { type SetAsideVolume, setAsideVolumes } from './aside.ts';
import { servicesUsingVolume, volumeLabel, writtenVolumesOf } from './of-slot.ts';

/**
 * Returns the volumes that the same failover or restore has set aside. Their data is of one moment, so they
 * are reverted together.
 */
export function volumesSetAsideWith(state: State, first: SetAsideVolume): SetAsideVolume[] {
  const { batch, takeover, host } = first;
  if (batch === undefined && takeover === undefined) return [first];
  return setAsideVolumes(state)
    .filter(({ isGone }) => !isGone)
    .filter((one) =>
      batch === undefined ? one.takeover === takeover && one.host === host : one.batch === batch,
    );
}

/** Warns if the stack writes other volumes, which keep their present data. */
export function partialRevertWarnings(state: State, going: readonly string[]): string[] {
  const stacks = going
    .flatMap((volume) => servicesUsingVolume(state, volume))
    .flatMap(({ stack }) => stack ?? []);
  const others = [...state.services.values()]
    .filter(({ stack }) => stack !== null && stacks.includes(stack))
    .flatMap((service) => service.slots.flatMap((slot) => writtenVolumesOf(state, service, slot)))
    .filter((volume) => !going.includes(volume))
    .map((volume) => volumeLabel(state, volume));
  if (others.length === 0) return [];
  return [
    `the data in ${[...new Set(others)].sort().join(', ')} does not go back, so it may not match the rest`,
  ];
}

/**
 * Returns the original volume of a set-aside one. `since`: the time from which the original has writes that
 * the set-aside volume lacks.
 */
export const setAsideOriginAndTime = ({
  of,
  at,
  takeover,
}: SetAsideVolume): { volume: string; since: Millis } => ({
  volume: of,
  since: takeover === undefined ? at : Math.min(at, hlcWall(takeover)),
});
