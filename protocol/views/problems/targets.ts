/** A target of alerts does not take its messages. */

import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { alertTargetType } from '../../model/objects/types/target.ts';
import { type DutySubject, dutyTurns } from '../../rows/records/duty.ts';
import type { ProblemCheck } from './finding.ts';

/** the type of the duty that sends to one target */
export const DELIVERY_DUTY_TYPE = 'delivery';
/** the subject of the duties that are done for the whole mesh */
export const MESH_SUBJECT: DutySubject = { name: 'mesh', id: '' };
/** These tries take about a minute. */
const TRIES = 6;

/**
 * Returns the mesh as a duty's subject, but only if it has an alert target. Without one, nobody would get the
 * result.
 */
export const meshSubjectIfAlerting = (state: State): DutySubject[] =>
  loadObjects(state, alertTargetType).length > 0 ? [MESH_SUBJECT] : [];

export const alertTargetProblem: ProblemCheck<DutySubject> = ({ table }, subject) => {
  const failure = dutyTurns(table, DELIVERY_DUTY_TYPE, subject)[0]?.body.failure;
  if (!failure || failure.tries < TRIES) return null;
  return {
    kind: 'target-fails',
    severity: 'warning',
    text: `messages are not reaching the alert target ${subject.name}`,
    cause: failure.error,
    done: 'shoal keeps trying, from one host after the other',
    command: shoalCommand('notify', 'test', subject.name),
  };
};
