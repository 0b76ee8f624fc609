/** The last deploys of a stack as 0.8 and earlier releases have stored them, the oldest first. */

import {
  dictionary,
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

/** Marks a service that a rollback has removed, to undo a rename. Versions begin at 1. */
export const REMOVED_VERSION = 0;

const deploy = object({
  number: integer(),
  at: unixMsShape,
  by: text(253),
  caller: nullable(text(300)),
  /** the stamp of its plan, if the client has asked for one before a build or a question */
  plannedAt: optional(integer()),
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
      /** how the service was before the deploy; a stored deploy may lack it, as when the row is full */
      earlier: optional(
        object({
          /** only the settings that the deploy has changed */
          settings: plainObject,
          accessRule: optional(text(100_000)),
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
