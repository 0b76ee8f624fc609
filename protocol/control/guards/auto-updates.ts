/** Finds services that ask for automatic updates and cannot get new images safely, or at all (rule I1). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import {
  AUTO_UPDATE_PINNED_FAULT,
  autoUpdateRefusal,
  autoUpdateSetFault,
  groupAutoUpdateSets,
  serviceImage,
} from '../../model/autoupdate/sets.ts';
import { isImmutableImage } from '../../model/services/image.ts';
import type { TagLookups } from '../../views/queries/tags.ts';
import { type Change, type ChangeStep, type GuardFault, untouchedServices } from './change.ts';

/** Lists the services that would follow a tag together after the change. */
export const autoUpdateSetsAfter = (state: State, change: Change) =>
  groupAutoUpdateSets<{ spec: ServiceSpec }>([...change.services, ...untouchedServices(state, change)]);

export function autoUpdatesGuard(state: State, change: Change): GuardFault[] {
  return autoUpdateSetsAfter(state, change).flatMap((set) => {
    const own = change.services.filter((step) => set.members.includes(step));
    if (own.length === 0) return [];
    const ofSources = own.map((step) => {
      const why = sourceFault(step, change.facts?.tags);
      return why && autoUpdateRefusal(step, set.members, why);
    });
    return [autoUpdateSetFault(set), ...ofSources].flatMap((fault) =>
      fault ? failure('BAD_SPEC', fault) : [],
    );
  });
}

function sourceFault({ spec, pin, writtenImage }: ChangeStep, tags: TagLookups = {}): string | null {
  if (writtenImage === undefined) return null;
  if (isImmutableImage(writtenImage)) return AUTO_UPDATE_PINNED_FAULT;
  const finding = Object.hasOwn(tags, writtenImage) ? tags[writtenImage] : undefined;
  if (isImmutableImage(pin ?? serviceImage({ spec })) || (finding && 'digest' in finding)) return null;
  return `no registry returned a digest for ${writtenImage} (${finding?.why ?? 'the tag was not looked up'}): push the image, run \`shoal login\`, or deploy again once the registry answers`;
}
