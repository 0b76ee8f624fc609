/**
 * Starts managing this host's images: records those that shoal has brought, restores their tags, and removes
 * unused ones.
 */

import { familiarImageName, isImageId } from '../../../protocol/base/formats/image-name.ts';
import { parseUploadName } from '../../../protocol/base/formats/upload-name.ts';
import { imageNeeds } from '../../../protocol/reconcile/images/needs.ts';
import type { Settings } from '../../base/settings.ts';
import { diskSpaces } from '../../base/system/disks.ts';
import type { Log } from '../../base/system/log.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { connectDocker } from '../../drivers/engine/docker/connection.ts';
import { type ImageStore, imageStore } from '../../drivers/engine/docker/image-store.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';
import { readEngineUrl } from '../../drivers/engine/url.ts';
import type { Loop } from '../../loop/loop.ts';
import { type ImageArrivals, trackImageArrivals } from './arrivals.ts';
import { type ImageCleanup, openImageCleanup } from './cleanup.ts';
import { type ImageLedger, openImageLedger } from './ledger.ts';
import { type HostPlatforms, hostPlatforms } from './platforms.ts';
import { type ImageUploads, openImageUploads } from './uploads/open.ts';

const LOOK_EVERY_S = 2;

export interface ImageManager extends ImageArrivals, Pick<ImageCleanup, 'list' | 'prune'> {
  /**
   * Gives a built image its name again if the engine has it only by its id, as after
   * `docker system prune -a`. False: it has no such image.
   */
  nameAgain(image: string): Promise<boolean>;
  platforms(images: readonly string[]): Promise<HostPlatforms>;
  /** null: the engine is not Docker */
  uploads: ImageUploads | null;
  close(): void;
}

const nothing = async () => ({ images: [], faults: [] });
const NO_IMAGES: ImageManager = {
  watch: (_image, _origin, bring) => bring(),
  built: async () => undefined,
  hold: () => undefined,
  list: nothing,
  prune: nothing,
  nameAgain: async () => false,
  platforms: async () => ({ copies: [], emulated: [] }),
  uploads: null,
  close: () => undefined,
};

/** `inbox.read` is null until the loop runs. */
export function openImageManager(
  { engine, dataDir }: Settings,
  inbox: { read: Loop['read'] | null },
  log: Log,
): ImageManager {
  const address = readEngineUrl(engine);
  if (address.kind !== 'docker') return NO_IMAGES;
  const read: Loop['read'] = (query) => {
    if (!inbox.read) throw new Error('its agent is still starting: try again in a few seconds');
    return inbox.read(query);
  };
  const connection = connectDocker(address.target);
  const store = imageStore(connection, ENGINE_TIMING);
  const ledger = openImageLedger(`${dataDir}/images.json`, log);
  const { review, look, list, prune } = openImageCleanup(store, ledger, read, log);
  const stop = everySeconds(LOOK_EVERY_S, () => void (inbox.read && look()));
  return {
    ...trackImageArrivals(store, ledger, review),
    list,
    prune,
    uploads: openImageUploads(store, dataDir, () => measureDisks(read, dataDir)),
    platforms: (images) => hostPlatforms(connection, images),
    async nameAgain(image) {
      const isFound = await retagImageById(store, ledger, read, image);
      if (isFound) log('info', `image ${image} had lost its tag, and was tagged again`);
      return isFound;
    },
    close() {
      stop();
      connection.close();
    },
  };
}

/** The last reading of the host's load may be older than the last upload. */
async function measureDisks(read: Loop['read'], dataDir: string) {
  const { root, imagesRoot } = read(({ local }) => local.engine) ?? {};
  const disks = await diskSpaces([dataDir, root, imagesRoot].flatMap((folder) => folder ?? []));
  return { disks, tunables: read(({ config }) => config.tunables) };
}

/**
 * Tags a built image again by its id. The containerd image store gives an image another id than the machine
 * that built it, so the ids in the ledger are tried too.
 */
export async function retagImageById(
  store: Pick<ImageStore, 'find' | 'tag'>,
  { notes }: Pick<ImageLedger, 'notes'>,
  read: Loop['read'],
  image: string,
): Promise<boolean> {
  const built = read(imageNeeds).flatMap((need) => (need.image === image ? (need.builtId ?? []) : []));
  if (built.length === 0) return false;
  const noted = [...notes.values()].filter(({ names }) => names.includes(familiarImageName(image)));
  // A deployer can write the id of any image into a name, so only an image that has arrived under that name
  // gets it (rule A12).
  const trusted = parseUploadName(image) ? [] : built;
  for (const id of new Set([...trusted, ...noted.map((note) => note.id)].filter(isImageId))) {
    if (!(await store.find(id))) continue;
    await store.tag(id, image);
    // Equal builds share an image. A name that is not noted would count as a user's, and keep the image for
    // ever.
    const note = notes.get(id);
    if (note) notes.set(id, { ...note, names: [...new Set([...note.names, familiarImageName(image)])] });
    return true;
  }
  return false;
}
