/** A target of alerts does not take its messages. */

import type { State } from '../../base/state.ts';
import { list } from '../../model/objects/store.ts';
import { target } from '../../model/objects/types/target.ts';
import { type Subject, turnsOf } from '../../rows/records/duty.ts';
import { type Check, shoal } from './finding.ts';

/** the type of the duty that sends to one target */
export const DELIVERY = 'delivery';
/** the subject of the duties that are done for the whole mesh */
export const MESH: Subject = { name: 'mesh', id: '' };
/** These tries take about a minute. */
const TRIES = 6;

/** Returns the mesh as a duty's subject, but only if it has an alert target. Without one, nobody would get the result. */
export const meshWithTargets = (state: State): Subject[] => (list(state, target).length > 0 ? [MESH] : []);

export const targetFails: Check<Subject> = ({ table }, subject) => {
  const failure = turnsOf(table, DELIVERY, subject)[0]?.body.failure;
  if (!failure || failure.tries < TRIES) return null;
  return {
    kind: 'target-fails',
    severity: 'warning',
    text: `messages are not reaching the alert target ${subject.name}`,
    cause: failure.error,
    done: 'shoal keeps trying, from one host after the other',
    command: shoal('notify', 'test', subject.name),
  };
};
