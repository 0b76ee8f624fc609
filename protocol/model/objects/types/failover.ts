/**
 * One failover of a volume, and the writes that it gave up. The object is never removed, so that nothing is
 * reported twice (rule F10).
 */
import { flag, integer, nullable, object, optional, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { unixMsShape } from './shapes.ts';

const shape = object({
  volume: text(200),
  stamp: integer(),
  /** the names of the new and the former primary, and the id of the former one */
  to: text(300),
  from: text(300),
  fromId: text(40),
  /** the time of the standby's data, and the time at which the former primary was lost; null: not known */
  since: nullable(unixMsShape),
  until: nullable(unixMsShape),
  /**
   * whether a person has accepted the lost writes, and whether also that the former primary's data stays
   * unused
   */
  isLossAccepted: flag,
  isDataAccepted: flag,
  /** the name that `shoal failover` takes, also once the services are removed */
  stack: optional(text(300)),
  /** it went back to data that was set aside */
  isUndo: optional(flag),
  /** the mark of the standby, if that was final (rule D42) */
  finalMark: optional(integer()),
});
export type VolumeFailover = ReturnType<typeof shape>;

export const failoverType: ObjectType<VolumeFailover> = {
  type: 'takeover',
  shape,
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
