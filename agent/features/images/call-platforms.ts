/**
 * The call `platforms`: asks another host for the platforms of its copies of images, and for the processors
 * that it emulates.
 */
import { flag, list, object, optional, text, type Validator } from '../../../protocol/base/wire/shape.ts';
import { queryCall } from '../../between/calls/question.ts';
import type { ImageManager } from './open.ts';
import { type HostPlatforms, MAX_IMAGE_ARG_LENGTH, MAX_IMAGE_CMD_ARGS } from './platforms.ts';

export const MAX_IMAGES_PER_CALL = 500;
const request = object({ images: list(text(500), MAX_IMAGES_PER_CALL) });
const answer: Validator<HostPlatforms> = object({
  copies: list(
    object({
      image: text(500),
      platform: text(100),
      hasDigest: flag,
      isDigestItsId: flag,
      command: optional(list(text(MAX_IMAGE_ARG_LENGTH), MAX_IMAGE_CMD_ARGS)),
    }),
    MAX_IMAGES_PER_CALL,
  ),
  emulated: list(text(100), MAX_IMAGES_PER_CALL),
});

export const platformsCall = queryCall({
  call: 'platforms',
  wanted: request,
  answer,
  here: (parts: { images: Pick<ImageManager, 'platforms'> }, { images }) => parts.images.platforms(images),
});
