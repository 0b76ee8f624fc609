/** The call `platforms`: asks another host for the platforms of its copies of images, and for the processors that it emulates. */
import { flag, list, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { question } from '../../between/calls/question.ts';
import type { Images } from './open.ts';

export const MAX_IMAGES = 500;
const request = object({ images: list(text(500), MAX_IMAGES) });

export const platformsCall = question({
  call: 'platforms',
  wanted: request,
  answer: object({
    copies: list(
      object({ image: text(500), platform: text(100), hasDigest: flag, isDigestItsId: optional(flag) }),
      MAX_IMAGES,
    ),
    emulated: list(text(100), MAX_IMAGES),
  }),
  here: (parts: { images: Pick<Images, 'platforms'> }, { images }) => parts.images.platforms(images),
});
