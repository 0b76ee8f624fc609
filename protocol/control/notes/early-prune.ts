/** Says when a deploy removes a working service before another one, which may be its successor, works. */

import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import type { Service } from '../../model/services/read.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import type { Change } from '../guards/change.ts';

/**
 * Call this before the change is written. The returned function takes the services that it has removed at
 * once, and those of them that no rollback brings back.
 */
export function prepareEarlyPruneNotes(
  state: State,
  { services, removed = [] }: Change,
): (gone: readonly Service[], lost: readonly Service[]) => string[] {
  const serving = removed.filter((one) => serves(state, one));
  const unproven = serving.length > 0 && services.find(({ held }) => !held || isDown(state, held));
  return (gone, lost) => {
    const names = serving.filter((one) => gone.includes(one)).map(({ name }) => name);
    if (!unproven || names.length === 0) return [];
    const risk = serving.some((one) => lost.includes(one))
      ? 'and no rollback brings a removed service back'
      : 'so a failure means downtime until the stack is rolled back';
    return [
      `this deploy removes ${shortList(names, 5)} immediately, before ${unproven.spec.Name} is known to work, ${risk}: for a rename, deploy your other changes under the old name first`,
    ];
  };
}

const serves = (state: State, service: Service): boolean =>
  slotViewsOf(state, service).some(({ holder, older }) =>
    [holder, ...older].some((claim) => isHealthy(claim?.body) && !claim?.body.finished),
  );

const isDown = (state: State, service: Service): boolean =>
  !service.schedule &&
  !serves(state, service) &&
  slotViewsOf(state, service).some(({ holder }) => !holder?.body.finished);
