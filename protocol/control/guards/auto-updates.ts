/** Finds services that ask for automatic updates and cannot get new images safely, or at all (rule I1). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { BY_DIGEST, faultOf, imageOf, refusalText, setsAmong } from '../../model/autoupdate/sets.ts';
import { isFixed } from '../../model/services/image.ts';
import type { TagFindings } from '../../views/queries/tags.ts';
import { type Change, type Fault, type Step, untouchedBy } from './change.ts';

/** Lists the services that would follow a tag together after the change. */
export const updateSetsAfter = (state: State, change: Change) =>
  setsAmong<{ spec: ServiceSpec }>([...change.services, ...untouchedBy(state, change)]);

export function autoUpdates(state: State, change: Change): Fault[] {
  return updateSetsAfter(state, change).flatMap((set) => {
    const own = change.services.filter((step) => set.members.includes(step));
    if (own.length === 0) return [];
    const ofSources = own.map((step) => {
      const why = sourceFault(step, change.facts?.tags);
      return why && refusalText(step, set.members, why);
    });
    return [faultOf(set), ...ofSources].flatMap((fault) => (fault ? failure('BAD_SPEC', fault) : []));
  });
}

function sourceFault({ spec, pin, writtenImage }: Step, tags: TagFindings = {}): string | null {
  if (writtenImage === undefined) return null;
  if (isFixed(writtenImage)) return BY_DIGEST;
  const finding = Object.hasOwn(tags, writtenImage) ? tags[writtenImage] : undefined;
  if (isFixed(pin ?? imageOf({ spec })) || (finding && 'digest' in finding)) return null;
  return `no registry returned a digest for ${writtenImage} (${finding?.why ?? 'the tag was not looked up'}): push the image, run \`shoal login\`, or deploy again once the registry answers`;
}
