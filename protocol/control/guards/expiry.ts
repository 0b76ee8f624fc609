/** Finds an expiry that would delete data which the stack has not created (rule A9). */

import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { loadObject } from '../../model/objects/store.ts';
import { stackVolumesAndExpiryType } from '../../model/objects/types/stack-volumes.ts';
import { stackServices } from '../../model/services/find.ts';
import {
  isSearchIncomplete,
  plainNamedVolumesOf,
  recordedVolumes,
  unrecordedVolumesFound,
  VOLUME_SEARCH_FAILURE,
} from '../../model/volumes/fresh.ts';
import { isVolumeOfSource } from '../../model/volumes/of-slot.ts';
import type { Change, GuardFault } from './change.ts';

export function stackExpiryGuard(
  state: State,
  { origin, stack, services, facts, expiresMs, replacesCompose }: Change,
): GuardFault[] {
  const record = loadObject(state, stackVolumesAndExpiryType, stack ?? '');
  if (replacesCompose && record?.expiry)
    return [
      failure(
        'BAD_REQUEST',
        `${stack} is set to expire, which would delete the data of the Compose project: choose another name`,
      ),
    ];
  if (!expiresMs) return [];
  if (!stack || origin === 'restore')
    return [failure('BAD_REQUEST', '--expires only works for a stack: specify a stack name')];
  const isThere = stackServices(state, stack).length > 0 || services.some(({ held }) => held);
  if (isThere && !record?.expiry)
    return [keepsData(`${stack} already exists and was deployed without --expires`)];
  const exists = (source: string): boolean =>
    !(record?.expiry && record.volumes.includes(source)) &&
    (recordedVolumes(state, source).length > 0 ||
      unrecordedVolumesFound(facts?.volumes).some((name) => isVolumeOfSource(source, name)));
  const volume = services.flatMap(({ spec }) => plainNamedVolumesOf(spec)).find(exists);
  if (!isThere && volume) return [keepsData(`the volume ${volume} already exists`)];
  return isSearchIncomplete(state, facts?.volumes) ? [VOLUME_SEARCH_FAILURE] : [];
}

const keepsData = (why: string): GuardFault =>
  failure(
    'BAD_REQUEST',
    `${why}, and its data must not be deleted by an expiry: omit --expires, or choose another name for the stack`,
  );
