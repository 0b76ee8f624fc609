/** Keeps images that are in no registry on several hosts (rule N20). */

import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { rendezvousHostFor } from '../../membership/verdict/responsible.ts';
import { isSameSite } from '../../membership/verdict/sites.ts';
import { isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { hasBuiltImage } from '../../model/services/options/built.ts';
import { ensureImagePull } from './pull.ts';

/**
 * At each site, the first two hosts in the image's hash order keep a copy. Copies are per site, since a whole
 * site may lose power.
 */
const TURNS = [0, 1];
/** The engine may lose images, so each host checks its copies again after this time. */
const LOOK_EVERY_MS: Millis = 60_000;

/**
 * Pulls the built images that this host keeps a spare copy of, whether it runs the service or not. Called at
 * intervals.
 */
export function pullSpareImages(state: State): void {
  const { isReady, engine, keptImages } = state.local;
  if (!isReady || engine === null || state.membership.load.disk?.isFull) return;
  const services = [...state.services.values()].filter(({ spec }) => hasBuiltImage(spec));
  const images = new Set(services.map(({ spec }) => spec.TaskTemplate.ContainerSpec.Image));
  for (const image of keptImages.keys()) if (!images.has(image)) keptImages.delete(image);
  for (const service of services) {
    const image = service.spec.TaskTemplate.ContainerSpec.Image;
    const lookedAt = keptImages.get(image) ?? Number.NEGATIVE_INFINITY;
    if (state.now - lookedAt < LOOK_EVERY_MS || !keepsSpareImage(state, image)) continue;
    keptImages.set(image, state.now);
    ensureImagePull(state, service);
  }
}

/** Returns true if this host keeps a spare copy of the image. All hosts compute the same answer. */
export function keepsSpareImage(state: State, image: string): boolean {
  const able = liveHosts(state).filter(
    (host) => !isDrained(state, host) && isSameSite(state, state.self, host),
  );
  return TURNS.some((turn) => rendezvousHostFor(image, able, { turn }) === state.self);
}
