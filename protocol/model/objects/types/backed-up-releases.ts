/**
 * The last releases of a stack that had a backup before them, the oldest first, under the stack's name
 * (rule G14).
 */
import { flag, integer, list, object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { unixMsShape } from './shapes.ts';

const release = object({
  /** when it was accepted; the same as in the stack's deploys */
  at: unixMsShape,
  /** the start of the backup, its address, and its volumes in words */
  backupAt: unixMsShape,
  to: text(500),
  volumes: text(300),
  /** the services that it has changed, each with its new version, and whether the one before had failed */
  services: list(object({ id: text(80), version: integer(), hadFailed: flag })),
});

export type BackedUpRelease = ReturnType<typeof release>;

export const backedUpReleasesType: ObjectType<BackedUpRelease[]> = {
  type: 'backed-up-releases',
  shape: list(release),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
