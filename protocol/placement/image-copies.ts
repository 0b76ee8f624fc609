/** Keeps images that are in no registry on several hosts (rule N20). */
import { hostBody, isDrained, liveHosts } from '../membership/view.ts';
import { hash32 } from '../random.ts';
import { built, isBuilt } from '../services/options/built.ts';
import type { State } from '../state.ts';
import type { Millis } from '../time.ts';
import { fetchImage } from './images.ts';

const COPIES = 2;
/** The engine may lose images, so each host checks its copies again after this time. */
const LOOK_EVERY_MS: Millis = 60_000;

/**
 * Pulls the built images that this host keeps a spare copy of, whether it runs the service or not. Called at
 * intervals.
 */
export function keepCopies(state: State): void {
  const { isReady, engine, keptImages } = state.local;
  if (!isReady || engine === null || state.membership.load.disk?.isFull) return;
  const services = [...state.services.values()].filter(({ spec }) => isBuilt(spec));
  const images = new Set(services.map(({ spec }) => spec.TaskTemplate.ContainerSpec.Image));
  for (const image of keptImages.keys()) if (!images.has(image)) keptImages.delete(image);
  for (const service of services) {
    const image = service.spec.TaskTemplate.ContainerSpec.Image;
    const lookedAt = keptImages.get(image) ?? Number.NEGATIVE_INFINITY;
    if (state.now - lookedAt < LOOK_EVERY_MS || !isKeeper(state, image)) continue;
    keptImages.set(image, state.now);
    fetchImage(state, service);
  }
}

/**
 * Returns true if this host keeps a spare copy of the image. All hosts compute the same answer. Hosts of
 * older versions cannot pull built images, and are left out.
 */
function isKeeper(state: State, image: string): boolean {
  const weigh = (host: string): number => hash32(`${image}^${host}`);
  const able = liveHosts(state).filter(
    (host) => !isDrained(state, host) && hostBody(state, host)?.meets?.includes(built.needs ?? ''),
  );
  return able
    .toSorted((a, b) => weigh(b) - weigh(a))
    .slice(0, COPIES)
    .includes(state.self);
}
