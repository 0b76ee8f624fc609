import { dictionary, text } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const storageOptOption = labelOption('HostConfig.StorageOpt', dictionary(text()), 'storage_opt', {
  reach: 'mesh',
});
