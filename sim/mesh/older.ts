/**
 * Lets hosts behave like the previous release: they keep and pass on kinds of rows that they do not know, but
 * never read or write them. These hosts run today's core, and new kinds and duties are hidden in each turn.
 */

import { DUTIES } from '../../protocol/control/duties/index.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';

/** The kinds of rows that the previous release does not know. */
export const NEWER_KINDS: readonly string[] = [];

const ALL_DUTIES = [...DUTIES];
export const OLDER_DUTIES = DUTIES.filter(({ type }) => type !== 'encryption');

/** Runs one turn of an older host's core. */
export function asOlder<T>(run: () => T): T {
  const kinds: Record<string, unknown> = RECORD_KINDS;
  const hidden = NEWER_KINDS.map((name) => [name, kinds[name]] as const);
  for (const [name] of hidden) delete kinds[name];
  DUTIES.splice(0, DUTIES.length, ...OLDER_DUTIES);
  try {
    return run();
  } finally {
    DUTIES.splice(0, DUTIES.length, ...ALL_DUTIES);
    for (const [name, kind] of hidden) kinds[name] = kind;
  }
}
