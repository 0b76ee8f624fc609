/** Receives the images of deployers, one at a time for each user (rule A12). */
import { PassThrough, Readable } from 'node:stream';
import { layerChainKeys, MAX_LAYER_CHAINS } from '../../../../protocol/base/formats/image-archive.ts';
import { parseUploadName } from '../../../../protocol/base/formats/upload-name.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { resultOnlySession } from '../../../drivers/engine/copy.ts';
import type { ImageStore } from '../../../drivers/engine/docker/image-store.ts';
import type { Engine, ExecSession } from '../../../drivers/engine/engine.ts';
import { waitForStreamDrain } from '../../../drivers/engine/writing.ts';
import { loadUploadedImage } from './rewrite.ts';
import { createDiskReserver, type MeasureDisks } from './room.ts';
import type { ByteStream } from './spool.ts';

const MAX_SILENT_MINUTES = 10;
/** The engine lists the newest images first. */
const MAX_EARLIER = 50;

/** `image` is the name of an upload, and so tells its stack. */
export interface ImageUploads {
  /** Lists the layers that the archive may omit. */
  chains(engine: Engine, image: string): Promise<string[]>;
  take(engine: Engine, image: string, user: string | undefined): ExecSession;
}

async function earlierUploads(store: ImageStore, engine: Engine, image: string) {
  const stack = parseUploadName(image)?.stack ?? null;
  const isOwn = (name: string): boolean => parseUploadName(name)?.stack === stack;
  const own = (await store.list()).flatMap(({ names, bytes }) => {
    const name = names.find(isOwn);
    return name ? { name, bytes } : [];
  });
  // An image may have been removed meanwhile.
  const describe = async ({ name, bytes }: (typeof own)[number]) => ({
    name,
    bytes,
    layers: await engine.imageLayers(name).catch((): string[] => []),
  });
  return Promise.all(own.slice(0, MAX_EARLIER).map(describe));
}

/** A sender that has vanished must not hold up its user's next upload for ever. */
async function* unlessSilent(input: Readable): ByteStream {
  const giveUp = () =>
    input.destroy(new Error(`no data came for ${MAX_SILENT_MINUTES} minutes: deploy again`));
  const timer = setTimeout(giveUp, MAX_SILENT_MINUTES * 60_000).unref();
  try {
    for await (const bytes of input) {
      timer.refresh();
      yield bytes;
    }
  } finally {
    clearTimeout(timer);
  }
}

export function openImageUploads(store: ImageStore, folder: string, measure: MeasureDisks): ImageUploads {
  const withRoom = createDiskReserver(measure);
  const lastOfUser = new Map<string | undefined, Promise<unknown>>();

  async function receive(engine: Engine, image: string, input: Readable): Promise<void> {
    const over = new AbortController();
    async function saveOwn(wanted: string[]): Promise<ByteStream | null> {
      const earlier = await earlierUploads(store, engine, image);
      const found = earlier.find(({ layers }) => wanted.every((digest) => layers.includes(digest)));
      if (!found) return null;
      return withRoom(async (reserve) => {
        // The classic image store writes a copy of the image before it sends the first byte.
        reserve(found.bytes);
        return engine.saveImage(found.name, over.signal);
      });
    }
    async function load(archive: ByteStream): Promise<void> {
      const data = Readable.from(archive, { objectMode: false }).on('error', () => undefined);
      await engine.loadImage(image, data).finally(() => data.destroy());
      if (!(await engine.hasImage(image))) throw new Error('Docker has not kept the image: build it again');
    }
    try {
      await loadUploadedImage(image, unlessSilent(input), { folder, withRoom, saveOwn, load });
    } finally {
      over.abort();
      input.destroy();
    }
  }

  return {
    async chains(engine, image) {
      const earlier = await earlierUploads(store, engine, image);
      return [...new Set(earlier.flatMap(({ layers }) => layerChainKeys(layers)))].slice(0, MAX_LAYER_CHAINS);
    },
    take(engine, image, user) {
      const input = new PassThrough().on('error', () => undefined);
      const turn = lastOfUser.get(user) ?? Promise.resolve();
      const failure = turn.then(() => receive(engine, image, input)).then(() => null, firstLineOf);
      lastOfUser.set(user, failure);
      return {
        ...resultOnlySession(failure),
        async write(bytes) {
          if (input.writable && !input.write(bytes)) await waitForStreamDrain(input);
        },
        endInput: () => input.end(),
        close: () => input.destroy(new Error('the connection was lost')),
      };
    },
  };
}
