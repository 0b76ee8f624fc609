import { dictionary, text } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

/** Annotations for the container runtime. Docker 24 and newer pass them on. */
export const annotationsOption = labelOption(
  'HostConfig.Annotations',
  dictionary(text(4_096)),
  'annotations',
);
