/** Judges whether a specification could reach beyond its clone (rules Q1, Q3). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath } from '../../base/formats/folder.ts';
import {
  ADDED_ROUTES_LABEL,
  AUTO_UPDATE_LABEL,
  BACKUP_LABEL,
  CREATE_OPTIONS_LABEL,
  DOMAINS_LABEL,
  DRILL_SETTINGS_LABEL,
  IPC_LABEL,
  NETWORK_MODE_LABEL,
  PID_MODE_LABEL,
  PRIVILEGED_LABEL,
  SCHEDULE_LABEL,
  STANDBY_LABEL,
} from '../../base/formats/labels.ts';
import { attachmentsOf } from '../../model/services/attachments.ts';
import { parseCreateLabel } from '../../model/services/options/created.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { isDockerSocket, rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import { driverOf, type SpecMount } from '../../model/services/options/mounts.ts';
import { portsOf } from '../../model/services/parts.ts';

/**
 * Matches sockets, and folders that hold the sockets, devices or processes of a host. A read-only mount stops
 * no connection to a socket.
 */
const DOORS =
  /^\/(?:var|var\/lib)?$|^\/(?:dev|proc|run|var\/run|var\/lib\/(?:docker|containerd))(?:\/|$)|\.sock(?:et)?$/;
const HARMLESS_DEVICES = /^\/dev\/(?:null|zero|u?random)$/;
/** With these a container can change its hardware address, or the host's kernel. */
const STRONG_CAPABILITIES = /^(?:CAP_)?(?:ALL|NET_ADMIN|SYS_ADMIN|SYS_MODULE|SYS_RAWIO|BPF)$/i;

function doorOf(mount: SpecMount): string[] {
  if (mount.Type !== 'bind') return [];
  if (isDockerSocket(mount)) return ["mounts Docker's socket"];
  const path = cleanPath(mount.Source);
  return DOORS.test(path) && !HARMLESS_DEVICES.test(path) ? [`mounts ${path} of its host`] : [];
}

/** Returns what a service does that no firewall could contain, as the rest of a sentence about it. */
export function whyNotIsolatable(spec: ServiceSpec): string | undefined {
  const { Labels = {}, CapabilityAdd } = spec.TaskTemplate.ContainerSpec;
  const { Devices, DeviceCgroupRules } = Object(
    parseCreateLabel(Labels[CREATE_OPTIONS_LABEL])?.['HostConfig'],
  );
  const mode = Labels[NETWORK_MODE_LABEL] ?? 'none';
  const capabilities = Array.isArray(CapabilityAdd) ? CapabilityAdd : [];
  return [
    ...(mode === 'none' ? [] : [`has network_mode: ${mode}`]),
    ...(Labels[PRIVILEGED_LABEL] === 'true' ? ['is privileged'] : []),
    ...rawMountsOf(spec).flatMap(doorOf),
    ...(Labels[PID_MODE_LABEL] === 'host' ? ['has pid: host'] : []),
    ...(Labels[IPC_LABEL] === 'host' ? ['has ipc: host'] : []),
    ...(Devices?.length || DeviceCgroupRules?.length ? ['uses devices of its host'] : []),
    ...capabilities.filter((one) => STRONG_CAPABILITIES.test(one)).map((one) => `has cap_add: ${one}`),
  ][0];
}

const FOREIGN_LABELS = {
  [DOMAINS_LABEL]: 'a domain',
  [ADDED_ROUTES_LABEL]: 'a domain',
  [SCHEDULE_LABEL]: 'a schedule',
  [BACKUP_LABEL]: 'backups',
  [STANDBY_LABEL]: 'standby copies',
  [AUTO_UPDATE_LABEL]: 'automatic updates',
  [DRILL_SETTINGS_LABEL]: 'drills',
};

/**
 * Lists how a service of the clone `stack` would break its isolation, each as the rest of a sentence about
 * it.
 */
export function cloneIsolationBreaches(spec: ServiceSpec, stack: string): string[] {
  const isForeign = (name: string): boolean => !name.startsWith(`${stack}_`);
  const isShared = (mount: SpecMount): boolean =>
    mount.Type === 'bind'
      ? !mount.ReadOnly
      : mount.Type === 'volume' &&
        (driverOf(mount) !== undefined || (!!mount.Source && isForeign(mount.Source)));
  const labels = { ...spec.Labels, ...spec.TaskTemplate.ContainerSpec.Labels };
  const networks = attachmentsOf(spec).map(({ network }) => network);
  const joined = containerJoins(spec).map(({ service }) => service);
  return [
    ...[whyNotIsolatable(spec) ?? []].flat(),
    ...(portsOf(spec).length > 0 ? ['publishes a port'] : []),
    ...networks.filter(isForeign).map((name) => `is on the network ${name}`),
    ...joined.filter(isForeign).map((name) => `shares a namespace or volumes with ${name}`),
    ...rawMountsOf(spec).flatMap((mount) =>
      'Source' in mount && isShared(mount) ? `mounts ${mount.Source}` : [],
    ),
    ...Object.entries(FOREIGN_LABELS).flatMap(([label, what]) => (label in labels ? `has ${what}` : [])),
  ];
}
