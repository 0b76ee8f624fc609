/**
 * This host's work on standby copies. Nothing of this is stored: the agent lists the copies on its disk after
 * each start.
 */

import type { LocalStandby, StandbyAction, StandbySyncPlan } from '../../base/contract/standby.ts';
import type { HostId } from '../../base/identity.ts';
import type { Millis } from '../../base/time.ts';

export interface StandbysState {
  /** complete standbys on this host's disk, by volume; null: the agent has not listed them yet */
  held: Map<string, LocalStandby> | null;
  /** the syncs that the agent was told to run; null: it must be told again */
  sends: StandbySyncPlan[] | null;
  /** the actions that the agent is doing, by their tokens */
  actions: Map<number, StandbyAction>;
  /** failed actions, by their volume; `follow` has the empty name */
  failures: Map<string, { error: string; at: Millis }>;
  /** the result of the last sync from this host, by volume */
  errors: Map<string, string | null>;
  /** what to do about pauses that are near their limit, by volume */
  warnings: Map<string, string | undefined>;
  /** why the last automatic failover was refused, by volume */
  refusals: Map<string, FailoverRefusal>;
  /**
   * the last pull of each image of the kept volumes' tasks: its start, and why it has failed; `refusal`: the
   * registry's, while other hosts are asked
   */
  pulls: Map<string, { at: Millis; error: string | null; refusal?: string }>;
  /** when the joint pause of each volume was last too long */
  tooLong: Map<string, Millis>;
  leases: VolumeLeases;
  /** since when this host has heard a majority of the mesh without a break, and when it last looked */
  majority: { since: Millis | null; lookedAt: Millis };
}

/**
 * The leases of `failover: fenced` (rule F8). They outlive a reload of the core, and all times are by the
 * monotonic clock.
 */
export interface VolumeLeases {
  /** the start of this agent */
  since: Millis | null;
  /**
   * by volume, the time of the last request that each host has granted; `clear` has only answers that no
   * other host holds a lease
   */
  owned: Map<string, Map<HostId, Millis>>;
  clear: Map<string, Map<HostId, Millis>>;
  /**
   * the last lease that this host has granted on each volume, and the last one to another host before that
   */
  granted: Map<string, { to: HostId; at: Millis; formerAt: Millis }>;
  askedAt: Millis;
  /** the containers that are frozen, by name, with the time of the last order */
  frozen: Map<string, Millis>;
  /** by volume, until when tasks ran on it before they were frozen or it failed over, in Unix ms */
  ranUntil: Map<string, Millis>;
}

const createLeases = (): VolumeLeases => ({
  since: null,
  askedAt: Number.NEGATIVE_INFINITY,
  owned: new Map(),
  clear: new Map(),
  granted: new Map(),
  frozen: new Map(),
  ranUntil: new Map(),
});

export const createStandbysState = (leases = createLeases()): StandbysState => ({
  leases,
  tooLong: new Map(),
  held: null,
  sends: null,
  actions: new Map(),
  failures: new Map(),
  errors: new Map(),
  warnings: new Map(),
  refusals: new Map(),
  pulls: new Map(),
  majority: { since: null, lookedAt: Number.NEGATIVE_INFINITY },
});

/** Why a volume has not failed over to this host, as the host's row has it. */
export type FailoverRefusal = { waits: string; isDue: boolean };
