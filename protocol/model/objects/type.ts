/**
 * The declaration of a type of object. `index.ts` lists all types, and `store.ts` reads and writes their
 * objects.
 */

import { STORED_FILE_NAME_PATTERN } from '../../base/formats/files.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Validator } from '../../base/wire/shape.ts';

export interface ObjectType<T = unknown> {
  /** the name of this type in rows, backups and messages */
  type: string;
  /** A field that is added later must be `optional`: an object that fails this check counts as missing. */
  shape: Validator<T>;
  names: Names;
  /** which object is in force if both sides of a partition have created one with the same name */
  equalNames: 'older' | 'newer';
  /**
   * the hosts that can read the content besides operator hosts (rule S1); null: it is not encrypted. Never
   * change a type from sealed to unsealed, or back.
   */
  sealedFor: Readers | null;
  /** the work that a change causes on every host: evaluating all services, or also judging all hosts again */
  wakes: 'nothing' | 'services' | 'hosts';
  /** True if operators configure the mesh with it. It then can't be set during an upgrade (rule K6). */
  isSetting: boolean;
  /** A backup without keys has only the names of sealed objects. */
  isInBackups: boolean;
  /** limit on the number of names, since all objects share the watermark row with services (rule W1) */
  most?: number;
  /** limit on the encoded content; absent: it must fit into one row */
  mostBytes?: number;
  /** Even an unchanged value is written, so that it wins over a change that this host has not heard of. */
  isAlwaysWritten?: true;
  /** A new object removes the object of this type that has the same name. */
  ends?: ObjectType;
  /** the storage format of a type that is older than the group `Object`; a new type names none */
  format?: 'file' | 'document' | 'network' | 'label';
}

interface Names {
  pattern: RegExp;
  /** ends the message about a wrong name */
  advice: string;
}

export const PLAIN_NAME_RULE: Names = {
  pattern: STORED_FILE_NAME_PATTERN,
  advice: "use letters, digits, '_', '.' and '-', at most 100",
};

/** True if this worker may read the object with this id. */
type Readers = (state: State, host: HostId, id: string) => boolean;

export const SEALED_FOR_OPERATORS: Readers = () => false;
export const SEALED_FOR_ALL_HOSTS: Readers = () => true;

export type ObjectValueOf<Type> = Type extends ObjectType<infer T> ? T : never;
