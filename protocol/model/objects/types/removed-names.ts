/**
 * The DNS names of the services that one host has removed, the oldest first (rule N8). Each host has an
 * object of its own, so that neither side of a partition overwrites the other's names.
 */
import { integer, list, object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';

/** `until` is in Unix ms. */
export const removedNamesType: ObjectType<{ name: string; until: number }[]> = {
  type: 'removed-names',
  shape: list(object({ name: text(4_096), until: integer(0) })),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
