import { dictionary, text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

/** Annotations for the container runtime. Docker 24 and newer pass them on. */
export const annotationsOption = createLabelOption(
  'HostConfig.Annotations',
  dictionary(text(4_096)),
  'annotations',
);
