/** The failover of a whole stack, and the two decisions that can follow it. */
import type { RecoveryRoutes } from './recovery.ts';

export interface FailoverRoutes extends RecoveryRoutes {
  /**
   * Tells what a stack waits for after a failover, an undo or a recovery. `notes` tell what the last failover
   * of its volumes has meant for its jobs. `volumes` limits that to some of them, separated by commas.
   */
  'GET /failovers/:stack': { query: { volumes?: string }; out: FailoverProgress };
  /** Tells what `POST /failovers/:stack` would do and what it would cost, and changes nothing. */
  'GET /failovers/:stack/plan': { query: { action?: FailoverSubcommand; to?: string }; out: FailoverPlan };
  /**
   * Fails a stack over to its standby copies, or keeps or undoes its failover. Deletes nothing. `:stack` may
   * also be a service without a stack. A failover of fenced volumes first waits up to 30 s until their
   * primary has stopped writing.
   */
  'POST /failovers/:stack': {
    body: { action?: FailoverSubcommand; to?: string; force?: boolean };
    out: FailoverPlan;
  };
}

/** `start` is the default. */
export type FailoverSubcommand = 'start' | 'keep' | 'undo';

export interface FailoverPlan {
  /** what happens, and which writes that loses */
  cost: string;
  /** why this needs `force`, and what can happen then; null: it does not */
  danger: string | null;
  /** the volumes whose data changes, with the names of the hosts that then have it */
  volumes: { name: string; host: string }[];
  /** for `keep`: the volumes that failovers have set aside, as far as their hosts are alive */
  setAside: string[];
  /** for `keep`: the periods whose writes only those volumes have, in words */
  setAsideWrites?: string[];
  notes: string[];
}

export interface FailoverProgress {
  /** null: all tasks run on the present data, and visitors get no errors */
  waitsFor: string | null;
  /** waiting does not help: a repeated job has failed, a task has no host, or visitors keep getting errors */
  hasFailed: boolean;
  notes: string[];
}
