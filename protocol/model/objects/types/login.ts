/** The login for a registry, as JSON. Every host may have to pull an image. */
import { MAX_BYTES, REGISTRY_NAME } from '../../../base/formats/files.ts';
import { ALL_HOSTS, type ObjectType, PLAIN_NAMES } from '../type.ts';
import { content as shape } from './shapes.ts';

export const login: ObjectType<ReturnType<typeof shape>> = {
  type: 'login',
  shape,
  names: { ...PLAIN_NAMES, pattern: REGISTRY_NAME },
  equalNames: 'newer',
  sealedFor: ALL_HOSTS,
  wakes: 'nothing',
  isInBackups: true,
  mostBytes: MAX_BYTES.login,
  format: 'file',
};
