/** A volume as the API describes it. */
import type { HostId } from '../identity.ts';
import type { HostState } from './hosts.ts';

/**
 * A named volume. Each replica of a service has one of its own: `shop_data`, `shop_data.2` ... A writable
 * bind mount counts as a volume too, named by its path.
 */
export interface VolumeInfo {
  name: string;
  /** host on which its tasks run; null: none yet, or one volume on each host for a global service */
  host: string | null;
  hostId: HostId | null;
  /** services that name it; the data of a task that was scaled away waits for the next one */
  services: string[];
  /** services whose tasks use the volume now */
  usedBy: string[];
  /** the volume is on a file server, which other hosts reach as well */
  isRemote: boolean;
  /** only for a volume without a name; `isFormer`: its task has gone on without it, so `prune` deletes it */
  unnamed?: { task: string; path: string; isFormer: boolean };
  /** set while tasks wait for the files of a restored backup: the name of the host that had them; empty for a global service */
  lostOn?: string;
  /** hosts with data; after a partition there may be several */
  copies: {
    host: string;
    hostId: HostId;
    state: HostState;
    /** ISO time in UTC: since when the mesh knows this copy */
    since: string;
    /** tasks use this copy */
    isUsed: boolean;
    /** its host has just answered that the volume is not there */
    isMissing?: boolean;
    /** null: not measured */
    bytes: number | null;
  }[];
}

export type VolumeCopy = VolumeInfo['copies'][number];

/**
 * Describes the state of one copy of a volume: missing, not the copy in use, without a task or service, or on a host that is not
 * alive.
 */
export const copyText = (volume: VolumeInfo, copy: VolumeCopy): string => {
  const { unnamed } = volume;
  const parts = [
    unnamed ? `${unnamed.isFormer ? 'former ' : ''}${unnamed.path} of ${unnamed.task}` : '',
    copy.isMissing ? 'missing on its host' : '',
    copy.isUsed ? '' : 'other copy',
    volume.usedBy.length > 0 || unnamed?.isFormer
      ? ''
      : volume.services.length > 0
        ? 'waits for its task'
        : 'no service',
    copy.state === 'alive' ? '' : `host ${copy.state}`,
  ];
  return parts.filter((part) => part !== '').join(', ');
};
