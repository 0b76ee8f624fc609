/** The call `images`: lists the images of another host, or removes those that nothing needs. */
import { encode } from '../../../protocol/base/wire/codec.ts';
import { flag, integer, list, nullable, object, oneOf, text } from '../../../protocol/base/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import {
  acceptCall,
  beginCall,
  type CalledHost,
  receiveMessage,
  refuseCall,
} from '../../between/calls/opening.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { HostImages } from './cleanup.ts';
import type { ImageManager } from './open.ts';

const MAX_ITEMS = 10_000;
const question = object({ prune: flag });
const head = object({ count: integer(), faults: list(text(2_000), MAX_ITEMS) });
const image = object({
  id: text(),
  names: list(text(1_000), MAX_ITEMS),
  bytes: integer(),
  services: list(text(), MAX_ITEMS),
  origin: nullable(oneOf('pulled', 'built')),
  use: oneOf('current', 'container', 'deploying', 'history', 'tagged', 'unused'),
});

/** Sends a message for each image, since a message has a size limit. */
export async function serveImageListOrPrune(
  images: Pick<ImageManager, 'list' | 'prune'>,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  let found: HostImages;
  try {
    found = await (question(request, 'images').prune ? images.prune() : images.list());
  } catch (error) {
    return refuseCall(stream, 'NOT_RUNNING', firstLineOf(error));
  }
  await acceptCall(stream);
  await stream.write(encode({ count: found.images.length, faults: found.faults.slice(0, 100) }));
  for (const one of found.images) await stream.write(encode(one));
  await stream.end();
}

export async function remoteImageListOrPrune(
  stream: CallStream,
  peer: CalledHost,
  prune: boolean,
): Promise<HostImages> {
  await beginCall(stream, 'images', { prune }, peer);
  const { count, faults } = head(await receiveMessage(stream), 'images');
  const images: HostImages['images'] = [];
  while (images.length < Math.min(count, MAX_ITEMS))
    images.push(image(await receiveMessage(stream), 'image'));
  return { images, faults };
}
