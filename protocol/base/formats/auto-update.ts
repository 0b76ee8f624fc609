/** Reads and writes the label that asks for automatic updates to new images. */
import type { AutoUpdateSettings } from '../contract/auto-update.ts';

export const DEFAULT_AUTO_UPDATE: AutoUpdateSettings = {
  everyMs: 3_600_000,
  minAgeMs: 0,
  withVolumes: false,
};

/** Value of the label that keeps a service out of the updates of other services with its image. */
export const AUTO_UPDATE_OFF = 'false';

const UNITS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 };
const WITH_VOLUMES = 'with_volumes';

/** Writes whole seconds in the largest unit that fits: `90m`. */
export function formatInterval(ms: number): string {
  const [unit, size] = Object.entries(UNITS).find(([, one]) => ms > 0 && ms % one === 0) ?? ['s', UNITS.s];
  return `${Math.round(ms / size)}${unit}`;
}

/** Reads what `formatInterval` writes. Null for any other text. */
export function parseInterval(word: string): number | null {
  const [, count, unit] = /^(\d{1,9})([dhms])$/.exec(word) ?? [];
  return unit === undefined ? null : Number(count) * UNITS[unit as keyof typeof UNITS];
}

export const autoUpdateLabel = ({ everyMs, minAgeMs, withVolumes }: AutoUpdateSettings): string =>
  [
    `every=${formatInterval(everyMs)}`,
    ...(minAgeMs > 0 ? [`min_age=${formatInterval(minAgeMs)}`] : []),
    ...(withVolumes ? [WITH_VOLUMES] : []),
  ].join(',');

/** Returns null if the text is not of the form that `autoUpdateLabel` writes. */
export function readAutoUpdateLabel(text: string): AutoUpdateSettings | null {
  const settings = { ...DEFAULT_AUTO_UPDATE };
  for (const part of text.split(',').map((one) => one.trim())) {
    const [, name, word = ''] = /^(\w+)=(.*)$/.exec(part) ?? [];
    const ms = parseInterval(word);
    if (part === WITH_VOLUMES) settings.withVolumes = true;
    else if (name === 'min_age' && ms !== null) settings.minAgeMs = ms;
    else if (name === 'every' && ms) settings.everyMs = ms;
    else return null;
  }
  return settings;
}
