/** Lists the volumes of stopped services. No container protects them from `docker volume prune`, and a start would not notice the loss (rule C50). */

import type { State } from '../../base/state.ts';
import { isAtStop, type Service } from '../../model/services/read.ts';
import { anonymousOf } from '../../model/volumes/anonymous.ts';
import { holdersOf, homeOf } from '../../model/volumes/home.ts';
import { isOnEachHost } from '../../model/volumes/known.ts';
import { volumesOf } from '../../model/volumes/of-slot.ts';
import { specifiedSlots } from './slots.ts';

/** Lists the volumes and folders that the tasks of a service get at their next start, with or without a name. */
export function dataOf(state: State, service: Service): string[] {
  const names = specifiedSlots(state, service).flatMap((slot) => [
    ...volumesOf(state, service, slot).map(({ name }) => name),
    ...anonymousOf(state, slot).flatMap(({ volume, isFormer }) => (isFormer ? [] : volume)),
  ]);
  return [...new Set(names)];
}

/** Lists the data of stopped services that this host should have. */
export function stoppedDataHere(state: State): string[] {
  const names = [...state.services.values()].filter(isAtStop).flatMap((one) => dataOf(state, one));
  return [...new Set(names)].filter(
    (name) =>
      holdersOf(state, name).includes(state.self) &&
      (homeOf(state, name) === state.self || isOnEachHost(state, name)),
  );
}
