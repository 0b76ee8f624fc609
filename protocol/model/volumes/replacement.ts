/** Says how a task is replaced by a new container. */

import { CREATE_OPTIONS_LABEL } from '../../base/formats/labels.ts';
import { parseCreateLabel } from '../services/options/created.ts';
import { isOnHostNetwork } from '../services/options/network-mode.ts';
import { hostPortsOf, type Service } from '../services/read.ts';
import { updateConfigKeyOf, updatePolicyOf } from '../services/update-policy.ts';
import { writesVolumes } from './of-slot.ts';

export interface TaskReplacement {
  /**
   * the old container ends before the new one starts, for one of the reasons below or since the service asks
   * for it
   */
  isStopFirst: boolean;
  /**
   * both containers would write the same volumes, so the old version may start again if the new one fails
   * (rule D8)
   */
  needsData: boolean;
  /**
   * the old task ends first on whatever host it runs, since the service asks for that, holds a part of its
   * host or takes no requests
   */
  awaitsEnd: boolean;
  /** the old task ends first only if no host has room for a second one (rule C58) */
  makesRoom: boolean;
}

/**
 * No specification shows the two flags, which `replacementInSlot` finds out. `handsOver`: the new container
 * takes over anonymous volumes (rule D18). `takesNoRequests`: the old one listens on no port (rule C58).
 */
export function replacementOf(service: Service, handsOver = false, takesNoRequests = false): TaskReplacement {
  const isAsked = updatePolicyOf(service).asksToStopFirst || usesHostNetOrDevice(service) || takesNoRequests;
  const needsData = writesVolumes(service) || handsOver;
  const isStopFirst = isAsked || handsOver || cannotRunSideBySide(service);
  return {
    isStopFirst,
    needsData,
    awaitsEnd: isAsked && !needsData,
    makesRoom: !isStopFirst && !asksToStartFirst(service),
  };
}

export const asksToStartFirst = (service: Service): boolean =>
  service.spec[updateConfigKeyOf(service)]?.Order === 'start-first';

/**
 * True if its tasks use the host's network or a device. Two of them can rarely share that, unless the service
 * says so (rule C58).
 */
export function usesHostNetOrDevice(service: Service): boolean {
  if (asksToStartFirst(service)) return false;
  if (isOnHostNetwork(service.spec)) return true;
  const label = service.spec.TaskTemplate.ContainerSpec.Labels?.[CREATE_OPTIONS_LABEL];
  if (label === undefined) return false;
  const { Devices, DeviceRequests } = Object(parseCreateLabel(label)?.['HostConfig']);
  return Devices?.length > 0 || DeviceRequests?.length > 0;
}

/**
 * True if two containers of one slot cannot run side by side, since both would write one volume or need one
 * port of the host.
 */
export const cannotRunSideBySide = (service: Pick<Service, 'spec'>): boolean =>
  writesVolumes(service) || needsHostPort(service);

export const needsHostPort = ({ spec }: Pick<Service, 'spec'>): boolean =>
  hostPortsOf(spec).some((port) => (port.PublishedPort ?? 0) > 0);
