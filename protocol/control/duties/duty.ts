/**
 * The declaration of a duty: work that one host does for all, and that another takes over. `index.ts` lists
 * all duties.
 */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import type { DutyMemorySpec, DutySubject } from '../../rows/records/duty.ts';

/** The end of an action. `error` is stored unsealed and shown, so it must hold no secret. */
export type ActionOutcome<Result = unknown> =
  { ok: true; result?: Result } | { ok: false; error: string; retryAfterMs?: Millis | undefined };

interface Turn<About, Memory, Notes> {
  subject: About;
  /** null: nothing is stored yet */
  memory: Memory | null;
  notes: Notes;
}

/**
 * `Memory` is stored on all hosts, and must fit into one row. `Notes` may be changed in place, and last while
 * this host has the duty. An `Action` is a call to the outside, which `agent/serve/duties.ts` makes.
 */
export interface Duty<
  About extends DutySubject = DutySubject,
  Memory = unknown,
  Action = unknown,
  Result = unknown,
  Notes = null,
> extends DutyMemorySpec<Memory> {
  /** An action that takes longer has failed. */
  timeoutMs: Millis;
  /** The pause after a failed action doubles up to this. */
  longestPauseMs: Millis;
  /** True if it changes services or settings. It is then suspended during an upgrade (rule K6). */
  changesServices?: boolean;
  /**
   * True if, among hosts that hear each other but exchange no rows, each side does this duty for itself
   * (rule V30).
   */
  isForEachSide?: boolean;
  /**
   * Lists the things that this duty is done for. Called each second on every operator host, so it must be
   * cheap.
   */
  subjects(state: State): readonly About[];
  /** Limits which operator hosts may do this duty, for example to those that have a key. */
  isAble?(state: State, subject: About, host: HostId): boolean;
  newNotes(): Notes;
  /**
   * Decides what is due. Called each second on the responsible host, but not while its action runs. `memory`
   * is stored before the action begins, and only if it differs (rules U3, U4). During the pause after a
   * failure, a step with an action is dropped, unless an operator waits for it (`isUrgent`).
   */
  look(
    state: State,
    turn: Turn<About, Memory, Notes>,
  ): { memory?: Memory; action?: Action; isUrgent?: boolean } | null;
  /** Returns the memory after a successful action, or null to leave it unchanged. */
  finish?(state: State, turn: Turn<About, Memory, Notes>, action: Action, result: Result): Memory | null;
}

export type AnyDuty = Duty<DutySubject, unknown, unknown, unknown, unknown>;
