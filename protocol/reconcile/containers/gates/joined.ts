import { serviceAwaitedToJoin } from '../joined.ts';
import type { StartGate } from './gate.ts';

/** Waits for the containers whose network, processes or volumes the task uses (rule C40). */
export const joinedContainersGate: StartGate = (state, { service, work }) => {
  const awaited = serviceAwaitedToJoin(state, service, work.slot);
  return awaited === undefined
    ? 'go'
    : { wait: { kind: 'waits-for', service: awaited, condition: 'service_started' } };
};
