import { awaitedJoin } from '../joined.ts';
import type { Gate } from './gate.ts';

/** Waits for the containers whose network, processes or volumes the task uses (rule C40). */
export const joined: Gate = (state, { service, work }) => {
  const awaited = awaitedJoin(state, service, work.slot);
  return awaited === undefined
    ? 'go'
    : { wait: { kind: 'waits-for', service: awaited, condition: 'service_started' } };
};
