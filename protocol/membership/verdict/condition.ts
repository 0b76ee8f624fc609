/**
 * Each host is well, strained or stalled. It judges its own strain, and records only the names (rule V37).
 */

import type { HostCondition, HostStrain } from '../../base/contract/hosts.ts';
import type { HostId } from '../../base/identity.ts';
import type { LoadReading } from '../../base/load.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { knownStrains } from '../../base/words/strain.ts';
import { fullDiskOf } from './full-disk.ts';
import { hostBody, hostState } from './view.ts';

const MINUTE_MS = 60_000;
const SPARE_MILLE = 50;
const MAX_SPARE_BYTES = 2 ** 30;
const SLOW_MS = 500;
const BUSY_MILLE = 950;
const CALM_MILLE = 800;
const ENDS_AFTER_MS = 5 * MINUTE_MS;
const EXHAUSTED_AFTER_MS = 10 * MINUTE_MS;
/** The name recorded beside `memory` once that strain has become a problem. */
const EXHAUSTED = 'no-memory';

/** Returns the memory that a host of this size should keep available. */
export const spareMemoryTarget = (memoryBytes: number): number =>
  Math.min(MAX_SPARE_BYTES, (memoryBytes * SPARE_MILLE) / 1000);

export const availableMemory = (memoryBytes: number, memoryMille: number): number =>
  (memoryBytes * (1000 - memoryMille)) / 1000;

export interface StrainWatch {
  /** null until the first reading */
  names: string[] | null;
  /** by strain, since when all readings have indicated that it begins, or that it ends */
  turningSince: Map<string, Millis>;
  /** when memory fell below the spare, unless it has recovered since */
  shortSince: Millis | null;
  oomKills: number | undefined;
}

export const createStrainWatch = (): StrainWatch => ({
  names: null,
  turningSince: new Map(),
  shortSince: null,
  oomKills: undefined,
});

/** A reading that is neither bad nor good changes nothing, so a load near a threshold causes no writes. */
interface Sign {
  isBad: boolean;
  isGood: boolean;
  beginsAfterMs: Millis;
}

function signsIn(reading: LoadReading, memoryBytes: number): Record<Exclude<HostStrain, 'disk'>, Sign> {
  const { cpuMille, memoryMille, syncMs = 0, loopDelayMs = 0 } = reading;
  const available = availableMemory(memoryBytes, memoryMille);
  const spare = spareMemoryTarget(memoryBytes);
  const delayMs = Math.max(syncMs, loopDelayMs);
  return {
    memory: { isBad: available < spare, isGood: available > 1.5 * spare, beginsAfterMs: MINUTE_MS },
    // The medians of an agent that has just started come from a few slow steps.
    slow: { isBad: delayMs > SLOW_MS, isGood: delayMs < SLOW_MS / 2, beginsAfterMs: MINUTE_MS / 2 },
    processor: { isBad: cpuMille > BUSY_MILLE, isGood: cpuMille < CALM_MILLE, beginsAfterMs: 10 * MINUTE_MS },
  };
}

/** Returns true if this host's strain has changed. */
export function updateOwnStrain(state: State, reading: LoadReading): boolean {
  const before = strainForRecord(state) ?? [];
  const signs = signsIn(reading, hostBody(state, state.self)?.memoryBytes ?? 0);
  const names: string[] = [];
  for (const [name, sign] of Object.entries(signs))
    if (followSign(state, name, sign, before.includes(name))) names.push(name);
  const isExhausted = followShortage(state, reading, signs.memory) || before.includes(EXHAUSTED);
  if (isExhausted && names.includes('memory')) names.push(EXHAUSTED);
  state.local.strain.names = names;
  return !sameValue(names, before);
}

/** Returns true if the host has this strain now. */
function followSign({ now, local }: State, name: string, sign: Sign, wasStrained: boolean): boolean {
  const { turningSince } = local.strain;
  const since = turningSince.get(name) ?? now;
  turningSince.delete(name);
  const isTurning = wasStrained ? sign.isGood : sign.isBad;
  if (!isTurning) return wasStrained;
  if (now - since >= (wasStrained ? ENDS_AFTER_MS : sign.beginsAfterMs)) return !wasStrained;
  turningSince.set(name, since);
  return wasStrained;
}

/**
 * Returns true if a lack of memory has lasted, or has cost a process. Kills count only during a shortage,
 * since the kernel also counts those at a container's own limit. The peaks of a build do not add up.
 */
function followShortage({ now, local: { strain } }: State, reading: LoadReading, memory: Sign): boolean {
  const hasKilled = strain.shortSince !== null && reading.oomKills !== strain.oomKills;
  strain.oomKills = reading.oomKills;
  if (memory.isGood) strain.shortSince = null;
  else if (memory.isBad) strain.shortSince ??= now;
  return hasKilled || (memory.isBad && now - (strain.shortSince ?? now) >= EXHAUSTED_AFTER_MS);
}

/** A strain outlasts a restart of the agent, but not a reboot. */
export function strainForRecord(state: State): string[] | undefined {
  const held = hostBody(state, state.self);
  const names = state.local.strain.names ?? (held?.boot === state.facts.boot ? held.strain : undefined);
  return names?.length ? names : undefined;
}

export function conditionOf(
  state: State,
  host: HostId,
): { condition: HostCondition | null; strain: HostStrain[] } {
  const isReadOnly = host === state.self && state.commands.readOnly !== null;
  const seen = isReadOnly ? 'stalled' : hostState(state, host);
  if (seen !== 'alive' && seen !== 'suspect' && seen !== 'stalled') return { condition: null, strain: [] };
  const recorded = hostBody(state, host)?.strain ?? [];
  const strain = knownStrains(fullDiskOf(state, host) ? [...recorded, 'disk'] : recorded);
  if (seen === 'stalled') return { condition: 'stalled', strain };
  return { condition: strain.length > 0 ? 'strained' : 'well', strain };
}

export const isOutOfMemory = (state: State, host: HostId): boolean =>
  hostBody(state, host)?.strain?.includes(EXHAUSTED) === true && conditionOf(state, host).condition !== null;

/** Returns the strains that make a host answer late. */
export const overloadStrains = (state: State, host: HostId): HostStrain[] =>
  conditionOf(state, host).strain.filter((name) => name !== 'disk');
