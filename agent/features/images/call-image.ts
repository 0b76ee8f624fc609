/** The call `image`: an image that is in no registry, from another host. */
import { MAX_LAYER_CHAINS } from '../../../protocol/base/formats/image-archive.ts';
import { list, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { remoteBulkSession, type StartBulkCarrier, serveBulkSession } from '../../between/bulk/session.ts';
import { serveExecSession } from '../../between/calls/exec.ts';
import type { CalledHost } from '../../between/calls/opening.ts';
import { feedSession, readSessionOutput, workAsSession } from '../../drivers/engine/copy.ts';
import type { Engine, ExecSession } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { ImageArrivals } from './arrivals.ts';
import type { ImageSubprocess } from './carrier.ts';
import { sendImageArchive } from './give.ts';
import { loadImageArchive } from './take.ts';

const PROGRAM = new URL('./carrier.ts', import.meta.url);

/** `chains`: the layers that the caller has */
const wanted = object({ image: text(500), chains: optional(list(text(16), MAX_LAYER_CHAINS)) });

export async function serveImageDownload(
  engine: Engine,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const { image, chains = [] } = wanted(request, 'request');
  const target = engine.docker?.target;
  const give = () => sendImageArchive(engine, image, chains);
  // A host asks all others in turn, so a refusal must not cost a process.
  if (!target || !(await engine.hasImage(image).catch(() => false))) return serveExecSession(give, stream);
  return serveBulkSession<ImageSubprocess>(request, stream, PROGRAM, async (carrier) =>
    carrier ? workAsSession(() => carrier.remote.give(target, image, chains)) : give(),
  );
}

/** The parts of a member that are needed to load an image. */
export interface ImageLoadContext {
  engine: Engine;
  images: Pick<ImageArrivals, 'watch'>;
}

/**
 * Loads the image into the engine, or rejects with a one-line error. `count` gets the bytes so far. `id`: the
 * id that the image must have.
 */
type Load = (taker: ImageLoadContext, count: (bytes: number) => void, id: string | null) => Promise<void>;

/** Throws CallRefused when the other host does not have the image. */
export async function remoteImageDownload(
  stream: CallStream,
  image: string,
  chains: string[],
  peer: CalledHost,
): Promise<Load> {
  const { session, startCarrier } = await remoteBulkSession(stream, 'image', { image, chains }, peer);
  if (startCarrier) return byCarrier(session, startCarrier, image);
  return ({ engine }, count, id) =>
    feedSession(loadImageArchive(engine, image, true, id), readSessionOutput(session), count);
}

const byCarrier =
  (session: ExecSession, startCarrier: StartBulkCarrier, image: string): Load =>
  async ({ engine, images }, count, id) => {
    const target = engine.docker?.target;
    if (!target) throw new Error('the container engine of this host does not support images');
    const carrier = startCarrier<ImageSubprocess>(PROGRAM, { count });
    const taken = images.watch(image, 'built', () => carrier.remote.take(target, image, id));
    // The source's output is empty, and throws the reason if the archive breaks off.
    const given = session.output[Symbol.asyncIterator]().next();
    await Promise.all([given, taken]).finally(() => carrier.end('the image is no longer needed'));
  };
