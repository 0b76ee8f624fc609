/** Notes which images shoal brings to this host, and under which names (rule N22). */

import { digestOf, familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import { DEPLOY_IMAGE_HOLD_MS, type ManagedImage } from '../../../protocol/reconcile/images/removal.ts';
import type { ImageStore } from '../../drivers/engine/docker/image-store.ts';
import type { TrackImageArrival } from '../../drivers/engine/docker/pull.ts';
import type { ImageLedger } from './ledger.ts';

export interface ImageArrivals {
  watch: TrackImageArrival;
  /**
   * Notes an image that the command line has built with this host's engine, under the name `tag`. `from`: its
   * only name here so far.
   */
  built(image: string, tag: string, from?: string): Promise<void>;
  /** Keeps an image for a deploy that is about to name it. */
  hold(image: string): void;
}

/** `changed` is called after each change to the notes. */
export function trackImageArrivals(
  store: ImageStore,
  { notes }: ImageLedger,
  changed: () => void,
): ImageArrivals {
  function add(id: string, origin: ManagedImage['origin'], names: string[]): void {
    // A name belongs to one image at a time.
    for (const other of notes.values())
      notes.set(other.id, { ...other, names: other.names.filter((name) => !names.includes(name)) });
    notes.set(id, {
      id,
      origin,
      services: notes.get(id)?.services ?? [],
      unneededSince: null,
      names: [...new Set([...(notes.get(id)?.names ?? []), ...names])],
      heldUntil: origin === 'built' ? Date.now() + DEPLOY_IMAGE_HOLD_MS : 0,
    });
    changed();
  }

  return {
    async watch(image, origin, bring) {
      // If the engine does not tell, the image counts as a user's.
      const before = await store.list().catch(() => null);
      await bring();
      const found = before && (await store.find(image).catch(() => null));
      if (!before || !found) return;
      const name = familiarImageName(image);
      const isUsers = before.some(
        ({ id, names }) => (id === found.id || names.includes(name)) && !notes.has(id),
      );
      if (!isUsers) add(found.id, origin, [name, ...found.names.filter((one) => digestOf(one) !== null)]);
    },
    async built(image, tag, from) {
      if (from) await store.tag(from, image);
      const found = await store.find(image);
      if (!found) return;
      const given = [image, tag].map(familiarImageName);
      add(
        found.id,
        'built',
        given.filter((name) => found.names.includes(name)),
      );
    },
    hold(image) {
      const note = [...notes.values()].find(({ names }) => names.includes(familiarImageName(image)));
      if (!note) return;
      notes.set(note.id, { ...note, heldUntil: Date.now() + DEPLOY_IMAGE_HOLD_MS });
      changed();
    },
  };
}
