/** The call `platforms`: asks another host for the platforms of its copies of images, and for the processors that it emulates. */
import { flag, list, object, text } from '../../../protocol/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { begin, type Peer, receive, refuse, reply } from '../../between/calls/opening.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Images } from './open.ts';
import type { HostPlatforms } from './platforms.ts';

export const MOST_IMAGES = 500;
const question = object({ images: list(text(500), MOST_IMAGES) });
const answer = object({
  copies: list(object({ image: text(500), platform: text(100), hasDigest: flag }), MOST_IMAGES),
  emulated: list(text(100), MOST_IMAGES),
});

export async function servePlatforms(
  images: Pick<Images, 'platforms'>,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  let found: HostPlatforms;
  try {
    found = await images.platforms(question(request, 'platforms').images);
  } catch (error) {
    return refuse(stream, 'NOT_RUNNING', firstLineOf(error));
  }
  await reply(stream, found);
}

export async function remotePlatforms(
  stream: CallStream,
  peer: Peer,
  images: string[],
): Promise<HostPlatforms> {
  await begin(stream, 'platforms', { images }, peer);
  return answer(await receive(stream), 'platforms');
}
