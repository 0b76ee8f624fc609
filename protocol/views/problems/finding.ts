/** The form of a check, and the words that several checks share. */

import type { Fix, Problem, ProblemKind } from '../../base/contract/problems.ts';
import type { ServiceInfo, TaskInfo } from '../../base/contract/services.ts';
import type { KindWithFixes } from '../../base/formats/cures.ts';
import type { State } from '../../base/state.ts';
import { isoText, MAX_DATE_MS, type Millis } from '../../base/time.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';

export type NonEmptyFixes = [Fix, ...Fix[]] | [...Fix[], Fix];

type Finding = Omit<Problem, 'key' | 'subject' | 'kind' | 'fixes'> &
  (
    | { kind: KindWithFixes; fixes: NonEmptyFixes }
    | { kind: Exclude<ProblemKind, KindWithFixes>; fixes?: never }
  );

export const DEPLOY_AGAIN_FIX = fixWithoutCommand('correct the program or its settings, and deploy again');

/** Returns null if the subject does not have this kind of problem. */
export type ProblemCheck<Subject> = (state: State, subject: Subject) => Finding | null;

export const severityOf = ({ running }: ServiceInfo): Finding['severity'] =>
  running === 0 ? 'critical' : 'warning';

export const runningCountText = ({ running, desired }: ServiceInfo): string =>
  `runs ${running} of ${desired} ${desired === 1 ? 'task' : 'tasks'}`;

export const taskStateText = ({ name, state, message }: TaskInfo): string =>
  message === null ? `${name} is ${state}` : `${name}: ${message}`;

/** Names the end of a problem that outlasts its last failure. */
export const problemEndText = (at: Millis): string =>
  `without another failure, this alert clears by ${isoText(Math.min(at + 59_999, MAX_DATE_MS)).slice(11, 16)} UTC`;
