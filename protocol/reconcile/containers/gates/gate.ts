/** A gate is one condition that a task must meet before its container starts. `index.ts` lists all gates. */
import type { ClaimEntry } from '../../../auction/claims/order.ts';
import type { ClaimWork } from '../../../auction/claims/work.ts';
import type { ContainerPlan } from '../../../base/engine.ts';
import type { TaskReason } from '../../../base/reasons/reason.ts';
import type { State } from '../../../base/state.ts';
import type { Service } from '../../../model/services/read.ts';

export interface PendingStart {
  /** in the version that the task runs */
  service: Service;
  work: ClaimWork;
  claim: ClaimEntry | undefined;
  /**
   * the container to create; only for gates after `joinedContainersGate`, since it names the joined
   * containers
   */
  plan(): ContainerPlan;
}

/**
 * `wait`: the gates are asked again after the next input; its claim shows the reason. `awaited`: the same,
 * without a change to the claim. `release`: this host gives the task up.
 */
export type GateVerdict = 'go' | { wait: TaskReason } | { awaited: string } | { release: TaskReason };

export type StartGate = (state: State, start: PendingStart) => GateVerdict;

/**
 * A short wait, which needs no reason in the claim. A command that waits asks the host, and shows
 * `waits for AWAITED`.
 */
export const waitAtGate = (awaited: string): GateVerdict => ({ awaited });
