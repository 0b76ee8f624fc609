import { dictionary, text } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const storage = created('HostConfig.StorageOpt', dictionary(text()), 'storage_opt', { reach: 'mesh' });
