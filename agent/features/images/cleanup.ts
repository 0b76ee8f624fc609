/**
 * Lists this host's images with their use, and removes those that `protocol/reconcile/images` gives up
 * (rule N22).
 */

import pLimit from 'p-limit';
import type { ImageInfo } from '../../../protocol/base/contract/images.ts';
import type { State } from '../../../protocol/base/state.ts';
import { domainSettings } from '../../../protocol/network/domains/documents.ts';
import {
  createImageNeedFinder,
  type ImageNeed,
  imageNeeds,
  isServiceAccountedFor,
  whyStateMayBeIncomplete,
} from '../../../protocol/reconcile/images/needs.ts';
import {
  diskPressureOf,
  type EngineImage,
  type ImagePruneContext,
  imageUseOf,
  mayRemoveImage,
  withImageNeeds,
} from '../../../protocol/reconcile/images/removal.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import type { ImageStore } from '../../drivers/engine/docker/image-store.ts';
import type { Loop } from '../../loop/loop.ts';
import type { ImageLedger } from './ledger.ts';

/**
 * Pause before the engine is asked again about an image that had to stay, for example for an ended container.
 */
const RETRY_MS = 5 * 60_000;
/**
 * Pause after an image of an older version was removed, so that the disk is measured again before the next
 * removal.
 */
const MEASURE_MS = 10_000;

export interface HostImages {
  images: Omit<ImageInfo, 'host'>[];
  faults: string[];
}

export interface ImageCleanup {
  /** Brings the notes up to date with the services, and saves them. */
  review(): void;
  /** Removes the images that are due. Asks the engine nothing while none is. Never rejects. */
  look(): Promise<void>;
  list(): Promise<HostImages>;
  /** Removes unneeded images at once, and returns them. */
  prune(): Promise<HostImages>;
}

interface Parts {
  store: ImageStore;
  ledger: ImageLedger;
  read: Loop['read'];
  log: Log;
  /** the state of the services at the last review */
  reviewed: string;
  find: ReturnType<typeof createImageNeedFinder>;
  /** needs by image id, as of the last review */
  needs: Map<string, ImageNeed[]>;
  /** by image id: no try before this time of the monotonic clock */
  retryAt: Map<string, number>;
}

export function openImageCleanup(
  store: ImageStore,
  ledger: ImageLedger,
  read: Loop['read'],
  log: Log,
): ImageCleanup {
  const parts: Parts = {
    store,
    ledger,
    read,
    log,
    reviewed: '',
    find: () => [],
    needs: new Map(),
    retryAt: new Map(),
  };
  const inTurn = pLimit(1);
  let isLooking = false;
  const sweepInTurn = (isAsked: boolean): Promise<HostImages> => inTurn(() => sweep(parts, isAsked));
  return {
    review: () => review(parts),
    async look() {
      if (ledger.notes.size === 0) return;
      if (read(versionOf) !== parts.reviewed) review(parts);
      const due = isLooking ? [] : dueImages(parts);
      if (due.length === 0 || read(whyStateMayBeIncomplete) !== null) return;
      isLooking = true;
      for (const id of due) parts.retryAt.set(id, performance.now() + RETRY_MS);
      const { faults } = await sweepInTurn(false).catch((error) => ({ faults: [oneLineOf(error)] }));
      for (const fault of faults) log('info', `cleanup of images: ${fault}`);
      isLooking = false;
    },
    async list() {
      const stored = await store.list();
      review(parts);
      const images = stored.map((image) => describe(parts, image));
      return {
        images: images.filter(
          ({ origin, services, use }) => origin !== null || services.length > 0 || use === 'current',
        ),
        faults: waitLine(parts),
      };
    },
    prune: () => sweepInTurn(true),
  };
}

const versionOf = (state: State): string => `${state.table.servicesChangedAt} ${domainSettings(state).image}`;

function review(parts: Parts): void {
  const { ledger, read } = parts;
  read((state) => {
    parts.reviewed = versionOf(state);
    parts.find = createImageNeedFinder(imageNeeds(state));
    parts.needs.clear();
    for (const note of ledger.notes.values()) {
      const needs = parts.find(note.id, note.names);
      parts.needs.set(note.id, needs);
      ledger.notes.set(
        note.id,
        withImageNeeds(note, needs, Date.now(), (service) => !isServiceAccountedFor(state, service)),
      );
    }
  });
  saveLedger(parts);
}

const occasionOf = ({ read }: Parts, isAsked: boolean): ImagePruneContext => ({
  wall: Date.now(),
  pressure: read(({ local, config }) => diskPressureOf(local.usage.disks, config.tunables)),
  isAsked,
});

/** Images that may go, unless the engine knows a container or a user's name for them. */
function dueImages(parts: Parts): string[] {
  const occasion = occasionOf(parts, false);
  const now = performance.now();
  return [...parts.ledger.notes.values()]
    .filter(({ id }) => now >= (parts.retryAt.get(id) ?? 0))
    .filter((note) =>
      mayRemoveImage({ names: [], hasContainer: false }, note, parts.needs.get(note.id) ?? [], occasion),
    )
    .map(({ id }) => id);
}

function waitLine({ read }: Parts): string[] {
  const why = read(whyStateMayBeIncomplete);
  return why === null ? [] : [`is not removing images for now: ${why}`];
}

const needsOf = ({ find, ledger }: Parts, { id, names }: EngineImage): ImageNeed[] =>
  find(id, [...names, ...(ledger.notes.get(id)?.names ?? [])]);

function describe(parts: Parts, image: EngineImage): HostImages['images'][number] {
  const { id, names, bytes } = image;
  const note = parts.ledger.notes.get(id);
  const needs = needsOf(parts, image);
  const services = parts.read((state) =>
    needs.flatMap(({ service }) => (service === null ? [] : (state.services.get(service)?.name ?? service))),
  );
  const use = imageUseOf(image, note, needs, Date.now());
  return { id, names, bytes, origin: note?.origin ?? null, use, services: [...new Set(services)].sort() };
}

async function sweep(parts: Parts, isAsked: boolean): Promise<HostImages> {
  const { store, ledger, retryAt } = parts;
  const ids = [...ledger.notes.keys()];
  const stored = new Map((await store.list()).map((image) => [image.id, image]));
  const done: HostImages = { images: [], faults: [] };
  review(parts);
  // Images that nothing needs go first, then those of older versions, the oldest first.
  const isNeeded = (id: string): number => Number((parts.needs.get(id)?.length ?? 0) > 0);
  for (const id of ids.toSorted((a, b) => isNeeded(a) - isNeeded(b))) {
    if (isNeeded(id) && done.images.length > 0) {
      for (const other of ids.filter(isNeeded)) retryAt.set(other, performance.now() + MEASURE_MS);
      break;
    }
    try {
      const removed = await removeIfDue(parts, id, stored.get(id), isAsked);
      if (removed) done.images.push(removed);
    } catch (error) {
      done.faults.push(`kept ${stored.get(id)?.names[0] ?? id}: ${oneLineOf(error)}`);
    }
  }
  saveLedger(parts);
  return { ...done, faults: [...waitLine(parts), ...done.faults] };
}

async function removeIfDue(
  parts: Parts,
  id: string,
  listed: EngineImage | undefined,
  isAsked: boolean,
): Promise<HostImages['images'][number] | null> {
  const { store, ledger, read, log } = parts;
  const forget = (): null => {
    ledger.notes.delete(id);
    parts.retryAt.delete(id);
    return null;
  };
  // Names and services may have changed while earlier images were removed.
  const found = await store.find(id);
  if (!found) return forget();
  if (read(versionOf) !== parts.reviewed) review(parts);
  const note = ledger.notes.get(id);
  if (!note || !listed || read(whyStateMayBeIncomplete) !== null) return null;
  const image = { ...listed, ...found };
  if (!mayRemoveImage(image, note, needsOf(parts, image), occasionOf(parts, isAsked))) return null;
  const info = describe(parts, image);
  await store.remove(image);
  forget();
  const name = image.names[0] ?? id;
  if (info.use === 'history')
    log(
      'warn',
      `disk space is low: removed image ${name} of an older version of ${info.services.join(', ')}`,
    );
  else log('info', `removed image ${name}, which no version of any service needs`);
  return info;
}

/** The ledger is written synchronously, so a disk that hangs would stop the whole agent. */
function saveLedger({ ledger, read }: Parts): void {
  if (read((state) => state.commands.readOnly === null)) ledger.save();
}
