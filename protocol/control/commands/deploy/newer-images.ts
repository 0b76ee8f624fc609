/** Remembers the newer images that a deploy has left aside, and those that a pull has asked for (rule N4). */

import { digestOf, withoutDigest } from '../../../base/formats/image-name.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { isImageOfTag, specImage } from '../../../model/services/image.ts';
import { latestImageOf, serviceTagOf, storeNewerImage } from '../../../model/services/newer-image.ts';
import { removedFolders, storeRemovedFolders } from '../../../model/volumes/removed-folders.ts';
import { serviceHasData } from '../../../views/queries/moved-tags.ts';
import type { ChangeFacts, ChangeStep } from '../../guards/change.ts';
import { isDeployerBarred } from './defaults.ts';

/** A deploy that has looked the tag up uses up a pull, so that the next one does not undo a rollback. */
export function storeKeptImage(state: State, id: string, step: ChangeStep, facts: ChangeFacts = {}): void {
  if (!('digest' in (facts.tags?.[step.writtenImage ?? ''] ?? {}))) return;
  const kept = facts.movedTags?.find(
    ({ service, verdict }) => service === step.spec.Name && verdict === 'kept',
  );
  storeNewerImage(state, id, kept && { of: specImage(step.spec), digest: kept.found, isPulled: false });
}

/** The other services follow their tags anyway. */
export function notePull(state: State, command: Extract<Command, { command: 'notePull' }>): null {
  const pulledFor = (image: string): string | undefined => {
    const [, found] = Object.entries(command.tags).find(([tag]) => isImageOfTag(image, tag)) ?? [];
    return found && 'digest' in found ? found.digest : undefined;
  };
  const members = [...state.services.values()].filter(({ stack }) => stack === command.stack);
  const guarded = members.filter((one) => serviceHasData(state, one)).map(serviceTagOf);
  for (const service of members) {
    if (!command.services.includes(service.name) || !guarded.includes(serviceTagOf(service))) continue;
    const of = latestImageOf(service);
    const digest = pulledFor(of);
    if (!digest || isDeployerBarred(state, command, service)) continue;
    storeNewerImage(state, service.id, digest === digestOf(of) ? undefined : { of, digest, isPulled: true });
  }
  const folders = removedFolders(state).map((one) => {
    const { stack, service, image } = one;
    const digest = stack === command.stack && command.services.includes(service) && image && pulledFor(image);
    return digest ? { ...one, image: `${withoutDigest(image)}@${digest}` } : one;
  });
  storeRemovedFolders(state, folders);
  return null;
}
