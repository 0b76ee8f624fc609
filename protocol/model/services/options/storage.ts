import { dictionary, text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const storageOptOption = createLabelOption(
  'HostConfig.StorageOpt',
  dictionary(text()),
  'storage_opt',
  {
    reach: 'mesh',
  },
);
