/** The words for a strained host. */
import type { Strain } from '../contract/hosts.ts';

const WORDS: Record<Strain, string> = {
  memory: 'low on memory',
  disk: 'low on disk space',
  slow: 'slow',
  processor: 'busy',
};

export const STRAINS = Object.keys(WORDS) as Strain[];

/** Leaves out the names that this version does not know. */
export const strainsAmong = (names: readonly string[] = []): Strain[] =>
  STRAINS.filter((name) => names.includes(name));

/** Completes "h2 is ...". An agent of a later version may send other names. */
export const strainText = (strain: readonly Strain[] = []): string =>
  strain.map((name) => WORDS[name] ?? name).join(' and ');
