/** A file or folder that containers get. A service names the version that it uses. */
import { MAX_BYTES } from '../../../base/formats/files.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';
import { content as shape } from './shapes.ts';

export const config: ObjectType<ReturnType<typeof shape>> = {
  type: 'config',
  shape,
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'services',
  isInBackups: true,
  mostBytes: MAX_BYTES.config,
  format: 'file',
};
