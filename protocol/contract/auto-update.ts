/** Automatic updates to new images: the label that asks for them, and their state as the API shows it. */

export interface UpdateSettings {
  /** time between two checks of the registry */
  everyMs: number;
  /** how long the tag must have had a digest before services get it */
  minAgeMs: number;
  /** the service may be updated although it writes volumes */
  withVolumes: boolean;
}

export const DEFAULT_SETTINGS: UpdateSettings = { everyMs: 3_600_000, minAgeMs: 0, withVolumes: false };

/** Value of the label that keeps a service out of the updates of other services with its image. */
export const STAYS_OUT = 'false';

const UNITS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 };
const WITH_VOLUMES = 'with_volumes';

/** Writes whole seconds in the largest unit that fits: `90m`. */
export function timeWord(ms: number): string {
  const [unit, size] = Object.entries(UNITS).find(([, one]) => ms > 0 && ms % one === 0) ?? ['s', UNITS.s];
  return `${Math.round(ms / size)}${unit}`;
}

/** Reads what `timeWord` writes. Null for any other text. */
export function timeMs(word: string): number | null {
  const [, count, unit] = /^(\d{1,9})([dhms])$/.exec(word) ?? [];
  return unit === undefined ? null : Number(count) * UNITS[unit as keyof typeof UNITS];
}

export const settingsText = ({ everyMs, minAgeMs, withVolumes }: UpdateSettings): string =>
  [
    `every=${timeWord(everyMs)}`,
    ...(minAgeMs > 0 ? [`min_age=${timeWord(minAgeMs)}`] : []),
    ...(withVolumes ? [WITH_VOLUMES] : []),
  ].join(',');

/** Returns null if the text is not of the form that `settingsText` writes. */
export function readSettings(text: string): UpdateSettings | null {
  const settings = { ...DEFAULT_SETTINGS };
  for (const part of text.split(',').map((one) => one.trim())) {
    const [, name, word = ''] = /^(\w+)=(.*)$/.exec(part) ?? [];
    const ms = timeMs(word);
    if (part === WITH_VOLUMES) settings.withVolumes = true;
    else if (name === 'min_age' && ms !== null) settings.minAgeMs = ms;
    else if (name === 'every' && ms) settings.everyMs = ms;
    else return null;
  }
  return settings;
}

/** The services of a stack that get the new images of one tag together. */
export interface AutoUpdateInfo {
  /** the tag, `nginx:1.29` */
  image: string;
  stack: string | null;
  services: string[];
  everyMs: number;
  minAgeMs: number;
  /** the last check that the registry has answered, and the host that asked; null before the first one */
  checkedAt: string | null;
  checkedBy: string | null;
  /** the tag's digest at that check, and since when the tag has had it */
  digest: string | null;
  seenAt: string | null;
  /** why the last check has failed; null if it has not */
  error: string | null;
  /**
   * current: all services have the digest; waiting: for `min_age`, or for the end of another update; refused: the digest has failed or was
   * taken back, and is not tried again; blocked: an operator must remove what `message` names
   */
  state: 'unchecked' | 'current' | 'waiting' | 'updating' | 'refused' | 'blocked';
  /** one line that explains the state */
  message: string | null;
}
