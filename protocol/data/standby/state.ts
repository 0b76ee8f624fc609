/** This host's work on standby copies. Nothing of this is stored: the agent lists the copies on its disk after each start. */
import type { HeldCopy, StandbyAction, StandbySend } from '../../contract/standby.ts';
import type { Millis } from '../../time.ts';

export interface StandbysState {
  /** whole standbys on this host's disk, by volume; null: the agent has not listed them yet */
  held: Map<string, HeldCopy> | null;
  /** the sends that the agent follows; null: it must be told again */
  sends: StandbySend[] | null;
  /** the actions that the agent is doing, by their tokens */
  actions: Map<number, StandbyAction>;
  /** failed actions, by their volume; `follow` has the empty name */
  failures: Map<string, { error: string; at: Millis }>;
  /** the result of the last sync from this host, by volume */
  errors: Map<string, string | null>;
  /** why the last automatic takeover was refused, by volume */
  refusals: Map<string, string>;
  /** the last pull of each image of the kept volumes' tasks: its start, and why it has failed */
  pulls: Map<string, { at: Millis; error: string | null }>;
  /** since when this host has heard a majority of the mesh without a break, and when it last looked */
  majority: { since: Millis | null; lookedAt: Millis };
}

export const createStandbys = (): StandbysState => ({
  held: null,
  sends: null,
  actions: new Map(),
  failures: new Map(),
  errors: new Map(),
  refusals: new Map(),
  pulls: new Map(),
  majority: { since: null, lookedAt: Number.NEGATIVE_INFINITY },
});
