/**
 * The last deploys of a stack that have changed something, the oldest first, under the stack's name
 * (rule C51).
 */
import {
  dictionary,
  flag,
  integer,
  list,
  nullable,
  object,
  oneOf,
  optional,
  plainObject,
  text,
} from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { unixMsShape } from './shapes.ts';

/** Marks a service that a rollback has removed, to undo a rename (rule C94). Versions begin at 1. */
export const REMOVED_VERSION = 0;

const deploy = object({
  number: integer(),
  at: unixMsShape,
  by: text(253),
  caller: nullable(text(300)),
  /** the stamp of its plan, if the client has asked for one before a build or a question */
  plannedAt: optional(integer()),
  /** a checksum that is equal for deploys that ask for the same containers */
  sum: text(40),
  /** true if it has changed a service for which the deploy before had failed; a stored deploy may lack it */
  isRepair: optional(flag),
  /**
   * after a rollback of this deploy: for each service id, the number of the version that the rollback has
   * left, or `REMOVED_VERSION`
   */
  undone: optional(dictionary(integer())),
  services: list(
    object({
      id: text(80),
      service: text(300),
      result: oneOf('created', 'updated', 'removed'),
      changes: list(text(300)),
      /** numbers of its versions before and after the deploy, if that has renewed its containers */
      versions: optional(list(integer(), 2)),
      /** what has changed besides the containers */
      rest: list(text(300)),
      /** the kind of each entry of `rest`; a stored deploy may lack it */
      restKinds: optional(list(text(40))),
      /** how the service was before the deploy; a stored deploy may lack it, as when the row is full */
      earlier: optional(
        object({
          /** only the settings that the deploy has changed */
          settings: plainObject,
          accessRule: optional(text(100_000)),
          /** true if it had rolled back automatically, and so had the settings of the failed deploy */
          wasBack: flag,
          /** the entries of `rest` that a rollback keeps */
          kept: list(text(300)),
        }),
      ),
    }),
  ),
});

export type StoredDeploy = ReturnType<typeof deploy>;

export const stackDeploysType: ObjectType<StoredDeploy[]> = {
  type: 'stack-deploys',
  shape: list(deploy),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
