/** Reads and writes the label that asks for standby copies. */

import type { StandbyInput, StandbySettings } from '../contract/standby.ts';
import { formatInterval, parseInterval } from './auto-update.ts';
import { FENCED_LABEL, MAX_SYNC_PAUSE_LABEL, STANDBY_LABEL } from './labels.ts';

export const MAX_STANDBY_COPIES = 3;
const MIN_AFTER_MS = 10_000;
const MAX_PAUSE_MS = 600_000;
const MAX_MS = 365 * 86_400_000;

function withDefaults({ copies, everyMs = 60_000, ...given }: StandbyInput): StandbySettings {
  const { isAuto = false, afterMs = 120_000, maxAgeMs = Math.max(300_000, 3 * everyMs) } = given;
  return { copies, everyMs, isAuto, afterMs, maxAgeMs };
}

const isPause = (ms: number): boolean => ms % 1_000 === 0 && ms > 0 && ms <= MAX_PAUSE_MS;
const PAUSES = 'whole seconds, from 1s to 10m';

/** Returns what is wrong with the settings, or null. */
export function standbyFault(given: StandbyInput): string | null {
  const { copies, everyMs, afterMs, maxAgeMs } = withDefaults(given);
  if (!Number.isInteger(copies) || copies < 1 || copies > MAX_STANDBY_COPIES)
    return `copies must be a whole number from 1 to ${MAX_STANDBY_COPIES}`;
  const times = { every: given.everyMs, after: given.afterMs, max_age: given.maxAgeMs };
  const odd = Object.entries(times).find(([, ms = 0]) => ms % 1_000 !== 0 || ms > MAX_MS);
  if (odd) return `${odd[0]} must be whole seconds, and at most ${formatInterval(MAX_MS)}`;
  if (everyMs < 1_000) return 'every must be 1s or more';
  if (!isPause(given.maxPauseMs ?? 1_000)) return `max_pause must be ${PAUSES}`;
  if (afterMs < MIN_AFTER_MS) return `after must be ${formatInterval(MIN_AFTER_MS)} or more`;
  return maxAgeMs > everyMs ? null : `max_age must be longer than every, which is ${formatInterval(everyMs)}`;
}

const TIMES = { every: 'everyMs', after: 'afterMs', max_age: 'maxAgeMs' } as const;

function settingsText(given: StandbyInput): string {
  const times = Object.entries(TIMES).flatMap(([key, field]) => {
    const ms = given[field];
    return ms === undefined ? [] : `${key}=${formatInterval(ms)}`;
  });
  return [
    `copies=${given.copies}`,
    ...(given.isAuto && !given.isFenced ? ['failover=auto'] : []),
    ...times,
  ].join(',');
}

const standbyLabel = (bySource: Readonly<Record<string, StandbyInput>>): string =>
  Object.entries(bySource)
    .map(([source, given]) => `${source}:${settingsText(given)}`)
    .join(';');

/** Writes the labels for these sources of a service's mounts. */
export function standbyLabels(bySource: Readonly<Record<string, StandbyInput>>): Record<string, string> {
  const fenced = Object.keys(bySource).filter((source) => bySource[source]?.isFenced);
  const pauses = Object.entries(bySource).flatMap(([source, { maxPauseMs }]) =>
    maxPauseMs ? `${source}=${formatInterval(maxPauseMs)}` : [],
  );
  return {
    [STANDBY_LABEL]: standbyLabel(bySource),
    ...(pauses.length > 0 && { [MAX_SYNC_PAUSE_LABEL]: pauses.join() }),
    ...(fenced.length > 0 && { [FENCED_LABEL]: fenced.join() }),
  };
}

const wordsIn = (label: unknown): string[] =>
  typeof label === 'string' ? label.split(',').map((one) => one.trim()) : [];

/**
 * Reads the settings from the labels of a service. Returns a message that names the label if one is wrong.
 */
export function readStandbyLabels(
  labels: Record<string, string> = {},
): Map<string, StandbySettings> | string {
  const label = labels[STANDBY_LABEL];
  const found = typeof label === 'string' ? readCopies(label) : new Map<string, StandbySettings>();
  if (typeof found === 'string') return `label ${STANDBY_LABEL}: ${found}`;
  for (const source of wordsIn(labels[FENCED_LABEL])) {
    const settings = found.get(source);
    if (!settings) return `label ${FENCED_LABEL}: give '${source}' a standby in the label ${STANDBY_LABEL}`;
    found.set(source, { ...settings, isAuto: true, isFenced: true });
  }
  for (const word of wordsIn(labels[MAX_SYNC_PAUSE_LABEL])) {
    const [, source = word, time = ''] = /^(.*)=(.*)$/.exec(word) ?? [];
    const [settings, maxPauseMs] = [found.get(source), parseInterval(time) ?? 0];
    if (!isPause(maxPauseMs))
      return `label ${MAX_SYNC_PAUSE_LABEL}: write '${word}' as VOLUME=10s, in ${PAUSES}`;
    if (!settings)
      return `label ${MAX_SYNC_PAUSE_LABEL}: give '${source}' a standby in the label ${STANDBY_LABEL}`;
    found.set(source, { ...settings, maxPauseMs });
  }
  return found;
}

/** Names the setting as a compose file does. What the label stores as `failover=auto` is `unfenced` there. */
export const failoverModeOf = (settings: StandbySettings | null): 'manual' | 'fenced' | 'unfenced' =>
  settings?.isFenced ? 'fenced' : settings?.isAuto ? 'unfenced' : 'manual';

function readCopies(label: string): Map<string, StandbySettings> | string {
  const found = new Map<string, StandbySettings>();
  for (const entry of label.split(';')) {
    const at = entry.lastIndexOf(':');
    if (at < 1) return `'${entry}' is not of the form VOLUME:copies=1,every=1m`;
    const given: StandbyInput = { copies: 0 };
    for (const part of entry.slice(at + 1).split(',')) {
      const [, key = '', value = ''] = /^(\w+)=(\w+)$/.exec(part.trim()) ?? [];
      const ms = parseInterval(value);
      if (key === 'copies') given.copies = Number(value);
      else if (key === 'failover' && ['auto', 'manual'].includes(value)) given.isAuto = value === 'auto';
      else if (key === 'failover' && value === 'fenced')
        return `omit '${part}', and list the volume in the label ${FENCED_LABEL}`;
      else if (key === 'max_pause')
        return `omit '${part}', and write VOLUME=${value} in the label ${MAX_SYNC_PAUSE_LABEL}`;
      else if (Object.hasOwn(TIMES, key) && ms !== null) given[TIMES[key as keyof typeof TIMES]] = ms;
      else return `'${part}' is not one of copies=1, every=1m, failover=auto, after=2m and max_age=5m`;
    }
    const fault = standbyFault(given);
    if (fault !== null) return fault;
    found.set(entry.slice(0, at).trim(), withDefaults(given));
  }
  return found;
}

/**
 * True for a volume with data that was set aside. Only a command that names such a volume deletes it
 * (rule F5).
 */
export const isSetAsideName = (volume: string): boolean => /-aside-\d{8}-\d{6}$/.test(volume);
