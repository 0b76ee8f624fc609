/** The duties that this host has at present. Nothing of this is stored. */

import type { Millis } from '../../base/time.ts';
import type { DutySubject } from '../../rows/records/duty.ts';
import type { AnyDuty } from './duty.ts';

export interface HeldDuty {
  duty: AnyDuty;
  subject: DutySubject;
  notes: unknown;
  /** the action that the agent is doing */
  running: { token: number; action: unknown } | null;
}

export interface DutiesState {
  /** by type and id of the subject */
  held: Map<string, HeldDuty>;
  /** when the duties last ran, and when they first ran after a start or a stall */
  lookedAt: Millis;
  awakeSince: Millis;
}

export const createDutiesState = (): DutiesState => ({
  held: new Map(),
  lookedAt: Number.NEGATIVE_INFINITY,
  awakeSince: 0,
});
