/**
 * Decides which hosts must have stopped leading clients to a container before it gets its stop signal
 * (rule C13).
 */

import { isFrozen } from '../../auction/standby/fence.ts';
import type { IpBlock } from '../../base/addresses/range.ts';
import type { EngineOp } from '../../base/engine.ts';
import type { HostId } from '../../base/identity.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostState } from '../../membership/verdict/view.ts';
import { blockOfHost, isAddressInHostBlock } from '../../model/leases.ts';
import { hasOtherServingTask } from './gates/make-way.ts';

export type StopContainerOp = Extract<EngineOp, { op: 'stop' }>;

interface Withdrawal {
  address: string;
  block: IpBlock;
  hosts: HostId[];
}

/** Null: the stop waits for no host. */
export function routeWithdrawalFor(state: State, { name, claim }: StopContainerOp): Withdrawal | null {
  const { local, self, gossip, commands } = state;
  const container = local.containers.get(name);
  if (container?.state !== 'running' || !local.ending.has(name) || isFrozen(state, container)) return null;
  // A read-only host cannot release its claim, so the others would never follow.
  if (commands.readOnly !== null) return null;
  const { address = null } = container;
  const block = blockOfHost(state, self);
  if (block === undefined || !isAddressInHostBlock(state, self, address)) return null;
  // With no other task the service is down anyway, and its next task may be waiting for this one to end.
  if (!hasOtherServingTask(state, slotService(claim), [name])) return null;
  const canAnswer = (host: HostId): boolean => hostState(state, host) === 'alive';
  return { address, block, hosts: [self, ...[...gossip.peers.keys()].filter(canAnswer)] };
}

/**
 * Updates a stop operation after its wait. Null: the container has ended or is needed again, so it is left
 * alone.
 */
export function recheckDelayedStop(state: State, stop: StopContainerOp): StopContainerOp | null {
  if (stop.keep && !state.local.ending.has(stop.name)) return null;
  const container = state.local.containers.get(stop.name);
  return container && isFrozen(state, container) ? { ...stop, kill: true } : stop;
}
