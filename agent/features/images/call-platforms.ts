/** The call `platforms`: asks another host for the platforms of its copies of images, and for the processors that it emulates. */
import { type Check, flag, list, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { question } from '../../between/calls/question.ts';
import type { Images } from './open.ts';
import { type HostPlatforms, MAX_COMMAND_WORDS, MAX_WORD_LENGTH } from './platforms.ts';

export const MAX_IMAGES = 500;
const request = object({ images: list(text(500), MAX_IMAGES) });
const answer: Check<HostPlatforms> = object({
  copies: list(
    object({
      image: text(500),
      platform: text(100),
      hasDigest: flag,
      isDigestItsId: optional(flag),
      command: optional(list(text(MAX_WORD_LENGTH), MAX_COMMAND_WORDS)),
    }),
    MAX_IMAGES,
  ),
  emulated: list(text(100), MAX_IMAGES),
});

export const platformsCall = question({
  call: 'platforms',
  wanted: request,
  answer,
  here: (parts: { images: Pick<Images, 'platforms'> }, { images }) => parts.images.platforms(images),
});
