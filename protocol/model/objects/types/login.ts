/** The login for a registry, as JSON. Every host may have to pull an image. */
import { MAX_BYTES_BY_FILE_KIND, REGISTRY_NAME_PATTERN } from '../../../base/formats/files.ts';
import { type ObjectType, PLAIN_NAME_RULE, SEALED_FOR_ALL_HOSTS } from '../type.ts';
import { fileContentShape as shape } from './shapes.ts';

export const registryLoginType: ObjectType<ReturnType<typeof shape>> = {
  type: 'login',
  shape,
  names: { ...PLAIN_NAME_RULE, pattern: REGISTRY_NAME_PATTERN },
  equalNames: 'newer',
  sealedFor: SEALED_FOR_ALL_HOSTS,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: true,
  mostBytes: MAX_BYTES_BY_FILE_KIND.login,
  format: 'file',
};
