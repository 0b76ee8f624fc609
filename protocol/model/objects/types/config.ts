/** A file or folder that containers get. A service names the version that it uses. */
import { MAX_BYTES_BY_FILE_KIND } from '../../../base/formats/files.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { fileContentShape as shape } from './shapes.ts';

export const configType: ObjectType<ReturnType<typeof shape>> = {
  type: 'config',
  shape,
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'services',
  isSetting: true,
  isInBackups: true,
  mostBytes: MAX_BYTES_BY_FILE_KIND.config,
  format: 'file',
};
