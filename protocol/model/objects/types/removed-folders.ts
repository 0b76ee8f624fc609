/**
 * The folders and volumes that removed services wrote last, the oldest first (rule D20). One object holds all
 * of them, so that many removed previews add no objects.
 */
import { list, nullable, object, optional, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';

const folder = object({
  /** the folder's path, or the volume's name */
  path: text(4_096),
  stack: nullable(text()),
  service: text(),
  /** the repository of its image, by which a renamed service is recognized */
  program: text(4_096),
  /** its image, if that had a digest (rule N4) */
  image: optional(text(4_096)),
  /** the path in the container */
  target: text(4_096),
  /** null unless exactly one host had tasks with this folder */
  host: nullable(text()),
});

export type RemovedFolder = ReturnType<typeof folder>;

export const removedFoldersType: ObjectType<RemovedFolder[]> = {
  type: 'removed-folders',
  shape: list(folder),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
