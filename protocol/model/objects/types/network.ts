/**
 * A network that an operator has created. Services need no such object, since a network is only a name that
 * they share. Docker's clients, however, create a network before they use it.
 */
import type { NetworkInput } from '../../../base/contract/backup.ts';
import { flag, object, optional, text } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';
import { labelsShape } from './shapes.ts';

const fields = object({
  name: text(200),
  labels: labelsShape,
  isInternal: flag,
  isAttachable: flag,
  options: optional(labelsShape),
});

export const networkType: ObjectType<NetworkInput> = {
  type: 'network',
  shape: (value, path) => {
    const { options, ...rest } = fields(value, path);
    return { ...rest, ...(options && { options }) };
  },
  names: {
    pattern: /^[a-zA-Z0-9][\w.-]{0,199}$/,
    advice: "use letters, digits, '_', '.' or '-', at most 200",
  },
  equalNames: 'older',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
  most: 500,
  format: 'network',
};
