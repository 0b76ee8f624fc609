/** The words for a strained host. */
import type { HostStrain } from '../contract/hosts.ts';

const WORDS: Record<HostStrain, string> = {
  memory: 'low on memory',
  disk: 'low on disk space',
  slow: 'slow',
  processor: 'busy',
};

export const STRAINS = Object.keys(WORDS) as HostStrain[];

/** Leaves out the names that this version does not know. */
export const knownStrains = (names: readonly string[] = []): HostStrain[] =>
  STRAINS.filter((name) => names.includes(name));

/** Completes "h2 is ...". An agent of a later version may send other names. */
export const strainText = (strain: readonly HostStrain[] = []): string =>
  strain.map((name) => WORDS[name] ?? name).join(' and ');
