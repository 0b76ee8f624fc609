/** Translates mounts into Docker's form. */

import { isSystemDataPath } from '../../../protocol/base/formats/folder.ts';
import {
  DATA_FOLDERS_LABEL,
  READS_FOLDERS_LABEL,
  SAME_HOST_LABEL,
  SELINUX_LABEL,
  SHARED_FOLDERS_LABEL,
  SHARED_VOLUME_LABEL,
  VOLUME_DATA_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { isDockerSocketPath } from '../../../protocol/base/formats/socket.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import type { MountDraft, ProjectDraft, ServiceDraft, VolumeDraft } from '../draft.ts';
import { isBindVolume, needsDriverConfig } from '../resolve/volumes.ts';

const sorted = (pairs: Map<string, string>): Record<string, string> =>
  Object.fromEntries([...pairs].toSorted(([a], [b]) => (a < b ? -1 : 1)));

/** Docker's `VolumeOptions` for a mount of this volume. */
const volumeOptions = (volume: VolumeDraft | undefined, sharesAll: boolean): object => {
  if (!volume) return {};
  const { driver = 'local', options = new Map(), isShared = false, isOnSameHost = sharesAll } = volume;
  const labels = new Map(volume.labels);
  if (isShared) labels.set(SHARED_VOLUME_LABEL, 'true');
  if (isOnSameHost) labels.set(SAME_HOST_LABEL, 'true');
  return {
    ...(labels.size > 0 && { Labels: sorted(labels) }),
    ...(needsDriverConfig(volume) && {
      DriverConfig: { Name: driver, ...(options.size > 0 && { Options: sorted(options) }) },
    }),
  };
};

const OPTIONS = { volume: 'VolumeOptions', bind: 'BindOptions', tmpfs: 'TmpfsOptions' };

/** Prefixes a volume's name with its stack, as Docker does, unless the file sets `name` or `external`. */
export const volumeName = (stack: string, source: string, declared: ProjectDraft['volumes']): string => {
  const { external = false, name } = declared?.get(source) ?? {};
  return name ?? (external ? source : `${stack}_${source}`);
};

/** Names of the service's volumes that were made outside of the stack. */
export const externalVolumes = (
  stack: string,
  { volumes = [] }: ServiceDraft,
  declared: ProjectDraft['volumes'],
): string[] => {
  const external = volumes.filter(({ type, source }) => type === 'volume' && declared?.get(source)?.external);
  return [...new Set(external.map(({ source }) => volumeName(stack, source, declared)))].sort();
};

/** The labels that list the service's volumes with standby copies, if there are any. */
export const standbyCopiesLabel = (
  stack: string,
  { volumes = [] }: ServiceDraft,
  declared: ProjectDraft['volumes'],
): [string, string][] => {
  const entries = volumes.flatMap(({ type, source }) => {
    const standby = type === 'volume' ? declared?.get(source)?.standby : undefined;
    return standby?.copies
      ? [[volumeName(stack, source, declared), { ...standby, copies: standby.copies }] as const]
      : [];
  });
  return entries.length > 0 ? Object.entries(standbyLabels(Object.fromEntries(entries))) : [];
};

const SOCKET = '/var/run/docker.sock';

/** Returns the mount that `x-shoal: {socket: read-only}` stands for, unless `volumes` has one. */
export const socketMounts = ({ readsSocket, volumes = [] }: ServiceDraft): object[] => {
  const isSocket = ({ type, source, target }: MountDraft): boolean =>
    target === SOCKET || (type === 'bind' && isDockerSocketPath(source));
  return readsSocket && !volumes.some(isSocket) ? [{ Type: 'bind', Source: SOCKET, Target: SOCKET }] : [];
};

export const convertMount = (
  stack: string,
  { type, source, target, readOnly, options, isData }: MountDraft,
  declared: ProjectDraft['volumes'],
  sharesAll: boolean,
): object => {
  const isDeclared = type === 'volume' && source === '' && isData !== undefined;
  const all = {
    ...options,
    ...(type === 'volume' && volumeOptions(declared?.get(source), sharesAll)),
    ...(isDeclared && { Labels: { [VOLUME_DATA_LABEL]: String(isData) } }),
  };
  return {
    Type: type,
    ...(type === 'volume' && source !== '' && { Source: volumeName(stack, source, declared) }),
    ...(type === 'bind' && { Source: source }),
    Target: target,
    ...(readOnly && { ReadOnly: true }),
    ...(Object.keys(all).length > 0 && { [OPTIONS[type]]: all }),
  };
};

/** The label that lists the bind mounts with `z` or `Z`, if there are any. */
export const selinuxLabel = ({ volumes = [] }: ServiceDraft): [string, string][] => {
  const relabels = new Map(volumes.flatMap(({ source, relabel }) => (relabel ? [[source, relabel]] : [])));
  return relabels.size > 0 ? [[SELINUX_LABEL, JSON.stringify(sorted(relabels))]] : [];
};

/** The label that lists the folders which the service reads and other services write, if there are any. */
export const readsLabel = ({ readsFolders = '[]' }: ServiceDraft): [string, string][] =>
  readsFolders === '[]' ? [] : [[READS_FOLDERS_LABEL, readsFolders]];

/** The label that lists the system paths which are marked as data. Other paths are data anyway. */
export function dataLabel({ volumes = [] }: ServiceDraft): [string, string][] {
  const paths = volumes.flatMap(({ source, isData }) => (isData && isSystemDataPath(source) ? source : []));
  return paths.length > 0 ? [[DATA_FOLDERS_LABEL, JSON.stringify([...new Set(paths)].sort())]] : [];
}

/** The label that lists the folders which all hosts share, if there are any. */
export const sharedLabel = (
  { volumes = [] }: ServiceDraft,
  declared: ProjectDraft['volumes'],
): [string, string][] => {
  const paths = volumes.flatMap(({ type, source, isShared }) => {
    const volume = type === 'volume' ? declared?.get(source) : undefined;
    return (
      (isShared ? source : volume?.isShared && isBindVolume(volume) && volume.options?.get('device')) || []
    );
  });
  return paths.length > 0 ? [[SHARED_FOLDERS_LABEL, JSON.stringify([...new Set(paths)].sort())]] : [];
};
