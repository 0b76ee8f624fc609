/**
 * Standby copies of volumes: the label that asks for them, the actions that the core gives its agent, and
 * their state as the API shows it.
 */
import type { HostId } from '../identity.ts';
import type { HostState } from './hosts.ts';

export interface StandbySettings {
  /** number of other hosts that keep a copy */
  copies: number;
  /** time between two syncs */
  everyMs: number;
  /** the volume fails over automatically */
  isAuto: boolean;
  /** for `isAuto`: the primary runs the tasks only under a lease */
  isFenced?: boolean | undefined;
  /** for `isAuto`: how long the primary must have been failed */
  afterMs: number;
  /** for `isAuto`: the most writes that a failover may give up */
  maxAgeMs: number;
  /** the longest pause of a sync; absent: 2 s */
  maxPauseMs?: number | undefined;
}

/** Settings as a compose file has them. */
export type StandbyInput = { copies: number } & {
  [K in Exclude<keyof StandbySettings, 'copies'>]?: StandbySettings[K] | undefined;
};

/** A whole standby copy on this host's disk. */
export interface LocalStandby {
  volume: string;
  from: HostId;
  /** as in the `StandbySyncPlan` of its sync */
  line: number;
  /** the moment of the freeze, in Unix ms by the sender's clock */
  takenAt: number;
  /** as in the `StandbySyncPlan` of its sync */
  finalMark?: number | undefined;
  /** set if its primary now has another folder under this name */
  newFolder?: 'empty' | 'filled' | undefined;
}

/** Volumes that this host copies in one freeze. */
export interface StandbySyncPlan {
  volumes: string[];
  to: HostId[];
  everyMs: number;
  maxPauseMs?: number | undefined;
  /** distinguishes this data from earlier volumes of the same names on this host (rule F6) */
  line: number;
  /** the tasks have ended because their service was stopped. A change of this flag begins a sync at once. */
  isStill?: true;
  /**
   * the last end of a restore, or of a job that a service of the stack awaits, in Unix ms. A new value begins
   * a sync at once (rule J9).
   */
  jobEndedAt?: number;
  /**
   * the mark of each volume that no task uses any more, in the order of `volumes`. A change begins a sync at
   * once (rule D40).
   */
  finalMarks?: (number | null)[] | undefined;
}

/**
 * An action of the duty effect `standby`. An action may come again after a crash, and must then give the same
 * result.
 */
export type StandbyAction =
  /** Sends these volumes from now on, and no others. Result: `LocalStandby[]`. */
  | { do: 'follow'; sends: StandbySyncPlan[] }
  /**
   * Renames the standby, or the volume `from`, into its volume's place, and a volume that is there to
   * `aside`. Changes nothing if the standby is missing. Result: `{ isKept: boolean, writtenAt?: number }`:
   * true if a volume was renamed, and the last change of its files.
   */
  | {
      do: 'install';
      id: number;
      volume: string;
      aside: string;
      labels?: Record<string, string>;
      from?: string;
    }
  /**
   * Renames the volume of a former primary. Result: as for `install`; `isKept` is false if neither name
   * exists.
   */
  | { do: 'set-aside'; volume: string; as: string }
  /** Makes a volume of a standby that may be the last copy of its data. */
  | { do: 'keep'; volume: string; as: string }
  /** Looks up the last change of a volume's files, and changes nothing. Result: `{ writtenAt: number }`. */
  | { do: 'date'; volume: string }
  /** Deletes a standby. */
  | { do: 'discard'; volume: string };

/** A host that has or gets a standby copy. */
export interface StandbyHost {
  host: string;
  hostId: HostId;
  state: HostState;
  /**
   * first: no whole copy yet; current: younger than three intervals; behind: older; former: gets no more
   * copies
   */
  stage: 'first' | 'current' | 'behind' | 'former';
}

/** The standby copies of a volume. */
export interface StandbyInfo {
  /** null: no service asks for copies any more */
  settings: StandbySettings | null;
  /** all volumes that are copied and failed over together with this one */
  volumes: string[];
  /** too few live hosts have a copy that is younger than three intervals */
  isLate: boolean;
  /** why copies are missing or old, in one line */
  why: string | null;
  copies: (StandbyHost & {
    /** Unix ms; null: there is no whole copy, or only its host knows the exact time */
    takenAt: number | null;
    /** a failover gives up at most the writes of this time; null: there is no whole copy */
    lostMs: number | null;
    /** why its host could not start the tasks */
    fault: string | null;
  })[];
}
