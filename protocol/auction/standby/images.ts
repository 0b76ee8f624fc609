/** Keeps the images of a standby's tasks on its host, so that a failover needs no registry (rule F2). */

import type { State } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { MAX_STANDBY_TEXT } from '../../rows/records/standby.ts';
import { ensureImagePull, pullOpOf, wasImageJustSeen } from '../images/pull.ts';
import { volumeSetOf } from './sets.ts';

/** Docker's prune deletes an image that no container uses, so a standby host looks again after this time. */
const LOOK_EVERY_MS = 60_000;
/** With `pull_policy: always` each look asks the registry, which may limit requests. */
const PULL_EVERY_MS = 30 * 60_000;

/** Pulls the images that are due. Returns why one is missing, if its last pull has failed. */
export function pullStandbyImages(state: State, volume: string): string | undefined {
  const { now, standbys } = state;
  const { pulls } = standbys;
  for (const [image, { at }] of pulls) if (now - at >= 2 * PULL_EVERY_MS) pulls.delete(image);
  const faults = volumeSetOf(state, volume).users.flatMap(({ service }) => {
    const image = service.spec.TaskTemplate.ContainerSpec.Image;
    const { at = Number.NEGATIVE_INFINITY, error = null } = pulls.get(image) ?? {};
    const everyMs = pullOpOf(service.spec).policy === 'always' ? PULL_EVERY_MS : LOOK_EVERY_MS;
    if (
      state.local.engine !== null &&
      !state.local.fetching.has(image) &&
      now - at >= (error === null ? everyMs : LOOK_EVERY_MS)
    ) {
      pulls.set(image, { at: now, error });
      ensureImagePull(state, service);
    }
    const here = hostName(state, state.self);
    return error === null
      ? []
      : elideMiddle(`${here} cannot get the image of ${service.name}: ${error}`, MAX_STANDBY_TEXT);
  });
  return faults[0];
}

/** Looks at the images once more. True if the engine has shown all of them a moment ago. */
export function checkStandbyImages(state: State, volume: string): boolean {
  const unseen = volumeSetOf(state, volume).users.filter(
    ({ service }) => !wasImageJustSeen(state, service.spec.TaskTemplate.ContainerSpec.Image),
  );
  for (const { service } of unseen) ensureImagePull(state, service);
  return unseen.length === 0;
}
