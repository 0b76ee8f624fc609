/** Says how a task is replaced by a new container. */
import { hostPortsOf, type Service } from '../services/read.ts';
import { updatePolicyOf } from '../services/update-policy.ts';
import { writesVolumes } from './of-slot.ts';

interface Replacement {
  /** the old container ends before the new one starts, for one of the reasons below or since the service asks for it */
  isStopFirst: boolean;
  /** both containers would write the same volumes, so the old version may start again if the new one fails (rule D8) */
  needsData: boolean;
  /** the old task ends first on whatever host it runs, since the service asks for that */
  awaitsEnd: boolean;
}

/** `handsOver`: the new container takes over volumes without a name, which no specification shows (rule D18). */
export function replacementOf(service: Service, handsOver = false): Replacement {
  const isAsked = updatePolicyOf(service).isStopFirst;
  const needsData = writesVolumes(service) || handsOver;
  return {
    isStopFirst: isAsked || handsOver || isExclusive(service),
    needsData,
    awaitsEnd: isAsked && !needsData,
  };
}

/** True if two containers of one slot cannot run side by side, since both would write one volume or need one port of the host. */
export const isExclusive = (service: Pick<Service, 'spec'>): boolean =>
  writesVolumes(service) || needsHostPort(service);

export const needsHostPort = ({ spec }: Pick<Service, 'spec'>): boolean =>
  hostPortsOf(spec).some((port) => (port.PublishedPort ?? 0) > 0);
