/** The form of a check, and the words that several checks share. */

import type { ServiceInfo, TaskInfo } from '../contract/services.ts';
import type { Trouble } from '../contract/troubles.ts';
import { shellWord } from '../shared/shell-word.ts';
import type { State } from '../state.ts';
import { isoText, LAST_DATE_MS, type Millis } from '../time.ts';

type Finding = Omit<Trouble, 'key' | 'subject'>;

/** Returns null if the subject does not have this kind of trouble. */
export type Check<Subject> = (state: State, subject: Subject) => Finding | null;

export const shoal = (...words: string[]): string => ['shoal', ...words.map(shellWord)].join(' ');

export const severityOf = ({ running }: ServiceInfo): Finding['severity'] =>
  running === 0 ? 'critical' : 'warning';

export const runsText = ({ running, desired }: ServiceInfo): string =>
  `runs ${running} of ${desired} ${desired === 1 ? 'task' : 'tasks'}`;

export const taskText = ({ name, state, message }: TaskInfo): string =>
  message === null ? `${name} is ${state}` : `${name}: ${message}`;

/** Names the end of a trouble that outlasts its last failure. */
export const endsBy = (at: Millis): string =>
  `without another failure, this alert ends by ${isoText(Math.min(at + 59_999, LAST_DATE_MS)).slice(11, 16)} UTC`;
