/** A volume as the API describes it. */

import type { HostId } from '../identity.ts';
import type { HostState } from './hosts.ts';
import type { FixRequest } from './problems.ts';
import type { StandbyHost } from './standby.ts';

/** The time for which the tasks of a volume were paused while it was copied. */
export interface VolumePause {
  ms: number;
  /** a pause that reaches this time is given up */
  limitMs: number;
  /** only from half of the limit on: how to make the pause shorter */
  advice?: string | undefined;
}

/** Data that can take the place of a volume's lost copy. */
export interface VolumeRecoveryOption {
  /** `copy`: one that is no longer in use, as after a move; `aside`: a set-aside volume */
  kind: 'standby' | 'copy' | 'aside' | 'backup';
  /** the host that has the data, or for a backup one that could get it; null: there is none */
  host: HostId | null;
  /** it has the writes up to this time, in Unix ms; null: not known */
  until: number | null;
  /** a restore, undo or revert has deliberately replaced this data by an older state */
  isRejected: boolean;
  /** why its command would not bring the tasks back now */
  obstacle: string | null;
  /** quoted for a shell */
  command: string;
  /** the request that does the same */
  request?: FixRequest;
}

/**
 * A named volume. Replicas that have their own are `shop_data`, `shop_data.2` and so on. A writable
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
  /**
   * Only for an anonymous volume. `isFormer`: its task has gone on without it, so `prune` deletes it;
   * `isDatabase`: a task has written to it, so it counts like a named volume.
   */
  unnamed?: { task: string; path: string; isFormer: boolean; isDatabase?: true };
  /**
   * Only for a set-aside volume: the data of the former `owner` of the volume `of`, a `copy` that a move had
   * left, a `standby`, or the files that a `restore` has replaced. It has the writes up to the ISO time `at`.
   */
  aside?: { of: string; kind: 'owner' | 'copy' | 'standby' | 'restore'; at: string };
  /**
   * Only for a set-aside volume: all volumes that a revert to it takes back, and warnings about the jobs
   * whose work that loses.
   */
  revert?: { volumes: string[]; warnings: string[] };
  /**
   * set while tasks wait for the files of a restored backup: the name of the host that had them; empty for a
   * global service
   */
  lostOn?: string;
  /**
   * Only while the host of the copy in use is failed or out of the mesh: its other data, the newest first.
   */
  recoveries?: VolumeRecoveryOption[];
  /**
   * Targets of broken moves, which keep what has arrived until that ISO time. Only the routes below
   * `GET /volumes` list them.
   */
  partialMoves?: { host: string; hostId: HostId; until: string }[];
  /**
   * The last pause for a standby, backup or clone since the agent of its host has started. Only the routes
   * below `GET /volumes` have it.
   */
  lastPause?: VolumePause;
  /** hosts with data; after a partition there may be several */
  copies: {
    host: string;
    hostId: HostId;
    state: HostState;
    /** ISO time in UTC: since when the mesh knows this copy */
    since: string;
    /** tasks use this copy */
    isUsed: boolean;
    /** only for a copy that tasks do not use: it lacks all writes since this ISO time */
    unusedSince?: string;
    /** only for the copy of a previous primary: it alone has the writes that the failover has lost */
    hasLostWrites?: true;
    /** only for a copy that tasks do not use: no move is known to have taken its writes along */
    mayHaveOwnWrites?: true;
    /** its host has just answered that the volume is not there */
    isMissing?: boolean;
    /** null: not measured */
    bytes: number | null;
  }[];
  /** only for a volume that has or should have standby copies */
  standby?: {
    /** number of standbys that its services ask for */
    wanted: number;
    /** time between two copies; null: no more copies are made */
    everyMs: number | null;
    failover: 'manual' | 'fenced' | 'unfenced';
    /** too few live hosts have a copy that is younger than three intervals */
    isLate: boolean;
    /** why copies are missing or old */
    why: string | null;
    copies: (StandbyHost & {
      /**
       * ISO time in UTC: the copy has all writes up to then. Null before the first whole copy. For a current
       * copy only its host knows the time, so it is null also in the state stream, and if that host does not
       * answer.
       */
      takenAt: string | null;
      /** only if its host could not start the tasks: the reason */
      fault?: string;
      /** only if sizes were asked for; null: its host has not measured it */
      bytes?: number | null;
    })[];
  };
}

export type StandbyCopy = NonNullable<VolumeInfo['standby']>['copies'][number];

/** One line of a list of volumes. Without `copy` it stands for the standbys that no host keeps. */
export interface StandbyListRow {
  copy?: StandbyCopy;
  text: string;
  tone: 'ok' | 'busy' | 'idle' | 'bad';
}

export type VolumeCopy = VolumeInfo['copies'][number];
