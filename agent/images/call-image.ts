/** The call `image`: an image that is in no registry, from another host. */
import { MOST_CHAINS } from '../../protocol/contract/image-archive.ts';
import { list, object, optional, text } from '../../protocol/wire/shape.ts';
import { remoteSession, serveSession } from '../calls/exec.ts';
import type { Peer } from '../calls/opening.ts';
import type { Engine, ExecSession } from '../engine/engine.ts';
import type { CallStream } from '../mesh/mesh.ts';
import { giveImage } from './give.ts';

/**
 * `chains`: the layers that the caller has. Hosts of 0.2 neither send nor read this field, so the whole image is
 * sent.
 */
const wanted = object({ image: text(500), chains: optional(list(text(16), MOST_CHAINS)) });

export function serveImage(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const { image, chains } = wanted(request, 'request');
  return serveSession(() => giveImage(engine, image, chains), stream);
}

/** Throws CallRefused when the other host does not have the image. */
export const remoteImage = (
  stream: CallStream,
  image: string,
  chains: string[],
  peer: Peer,
): Promise<ExecSession> => remoteSession(stream, 'image', { image, chains }, peer);
