/** Standby copies of volumes: the label that asks for them, the jobs that the core gives its agent, and their state as the API shows it. */
import type { HostId } from '../identity.ts';
import { timeMs, timeWord } from './auto-update.ts';
import type { HostState } from './hosts.ts';

export interface StandbySettings {
  /** number of other hosts that keep a copy */
  copies: number;
  /** time between two passes */
  everyMs: number;
  /** a standby takes over by itself */
  isAuto: boolean;
  /** for `isAuto`: how long the owner must have been failed */
  afterMs: number;
  /** for `isAuto`: the most writes that a takeover may give up */
  maxAgeMs: number;
}

/** Settings as a compose file has them. */
export type GivenStandby = { copies: number } & {
  [K in Exclude<keyof StandbySettings, 'copies'>]?: StandbySettings[K] | undefined;
};

export const MAX_COPIES = 3;
const LEAST_AFTER_MS = 10_000;
const LONGEST_MS = 365 * 86_400_000;

function withDefaults({ copies, everyMs = 60_000, ...given }: GivenStandby): StandbySettings {
  const { isAuto = false, afterMs = 120_000, maxAgeMs = Math.max(300_000, 3 * everyMs) } = given;
  return { copies, everyMs, isAuto, afterMs, maxAgeMs };
}

/** Returns what is wrong with the settings, or null. */
export function standbyFault(given: GivenStandby): string | null {
  const { copies, everyMs, afterMs, maxAgeMs } = withDefaults(given);
  if (!Number.isInteger(copies) || copies < 1 || copies > MAX_COPIES)
    return `copies must be a whole number from 1 to ${MAX_COPIES}`;
  const times = { every: given.everyMs, after: given.afterMs, max_age: given.maxAgeMs };
  const odd = Object.entries(times).find(([, ms = 0]) => ms % 1_000 !== 0 || ms > LONGEST_MS);
  if (odd) return `${odd[0]} must be whole seconds, and at most ${timeWord(LONGEST_MS)}`;
  if (everyMs < 1_000) return 'every must be 1s or more';
  if (afterMs < LEAST_AFTER_MS) return `after must be ${timeWord(LEAST_AFTER_MS)} or more`;
  return maxAgeMs > everyMs ? null : `max_age must be longer than every, which is ${timeWord(everyMs)}`;
}

const TIMES = { every: 'everyMs', after: 'afterMs', max_age: 'maxAgeMs' } as const;

function settingsText(given: GivenStandby): string {
  const times = Object.entries(TIMES).flatMap(([key, field]) => {
    const ms = given[field];
    return ms === undefined ? [] : `${key}=${timeWord(ms)}`;
  });
  return [`copies=${given.copies}`, ...(given.isAuto ? ['failover=auto'] : []), ...times].join(',');
}

/** Writes the value of the label `shoal.copies`. The keys are the sources of a service's mounts. */
export const standbyLabel = (bySource: Readonly<Record<string, GivenStandby>>): string =>
  Object.entries(bySource)
    .map(([source, given]) => `${source}:${settingsText(given)}`)
    .join(';');

/** Reads the value of the label. A string says what is wrong with it. */
export function readStandbyLabel(label: string): Map<string, StandbySettings> | string {
  const found = new Map<string, StandbySettings>();
  for (const entry of label.split(';')) {
    const at = entry.lastIndexOf(':');
    if (at < 1) return `'${entry}' is not of the form VOLUME:copies=1,every=1m`;
    const given: GivenStandby = { copies: 0 };
    for (const part of entry.slice(at + 1).split(',')) {
      const [, key = '', value = ''] = /^(\w+)=(\w+)$/.exec(part.trim()) ?? [];
      const ms = timeMs(value);
      if (key === 'copies') given.copies = Number(value);
      else if (key === 'failover' && ['auto', 'manual'].includes(value)) given.isAuto = value === 'auto';
      else if (Object.hasOwn(TIMES, key) && ms !== null) given[TIMES[key as keyof typeof TIMES]] = ms;
      else return `'${part}' is none of copies=1, every=1m, failover=auto, after=2m and max_age=5m`;
    }
    const fault = standbyFault(given);
    if (fault !== null) return fault;
    found.set(entry.slice(0, at).trim(), withDefaults(given));
  }
  return found;
}

/** True for a volume with data that was set aside. Only a command that names such a volume deletes it (rule F5). */
export const isSetAside = (volume: string): boolean => /-aside-\d{8}-\d{6}$/.test(volume);

/** A whole standby copy on this host's disk. */
export interface HeldCopy {
  volume: string;
  from: HostId;
  /** as in the `StandbySend` of its pass */
  line: number;
  /** the moment of the freeze, in Unix ms by the sender's clock */
  takenAt: number;
  /** set if its owner now has another folder under this name */
  newFolder?: 'empty' | 'filled' | undefined;
}

/** Volumes that this host copies in one freeze. */
export interface StandbySend {
  volumes: string[];
  to: HostId[];
  everyMs: number;
  /** tells this data from earlier volumes of the same names on this host (rule F6) */
  line: number;
}

/** A job of the duty effect `standby`. A job may come again after a crash, and must then give the same result. */
export type StandbyJob =
  /** Sends these volumes from now on, and no others. Result: `HeldCopy[]`. */
  | { do: 'follow'; sends: StandbySend[] }
  /**
   * Renames the standby into its volume's place, and a volume that is there to `aside`. Changes nothing if the standby is missing.
   * Result: `{ isKept: boolean }`, true if a volume was renamed.
   */
  | { do: 'install'; id: number; volume: string; aside: string; labels?: Record<string, string> }
  /** Renames the volume of a former owner. Result: `{ isKept: boolean }`, false if neither name exists. */
  | { do: 'set-aside'; volume: string; as: string }
  /** Makes a volume of a standby that may be the last copy of its data. */
  | { do: 'keep'; volume: string; as: string }
  /** Deletes a standby. */
  | { do: 'discard'; volume: string };

/** A host that has or gets a standby copy. */
export interface StandbyHost {
  host: string;
  hostId: HostId;
  state: HostState;
  /** first: no whole copy yet; current: younger than three intervals; behind: older; former: gets no more copies */
  stage: 'first' | 'current' | 'behind' | 'former';
}

/** The standby copies of a volume. */
export interface StandbyInfo {
  /** null: no service asks for copies any more */
  settings: StandbySettings | null;
  /** all volumes that are copied and taken over together with this one */
  volumes: string[];
  /** too few live hosts have a copy that is younger than three intervals */
  isLate: boolean;
  /** why copies are missing or old, in one line */
  why: string | null;
  copies: (StandbyHost & {
    /** Unix ms; null: there is no whole copy, or only its host knows the exact time */
    takenAt: number | null;
    /** a takeover gives up at most the writes of this time; null: there is no whole copy */
    lostMs: number | null;
    /** why its host could not start the tasks */
    fault: string | null;
  })[];
}
