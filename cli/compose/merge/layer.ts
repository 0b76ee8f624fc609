/** A file, or a part of one, as it is merged with others. Later layers win. */
import { dirname, relative, resolve } from 'node:path';
import { SERVICE_KEY_PATHS } from '../keys/places.ts';
import type { Source } from '../read/files.ts';
import type { Lookup } from '../read/interpolate.ts';
import type { MapValue, Value } from '../read/tree.ts';
import type { Scope } from '../read/values.ts';
import type { Report } from '../report.ts';

/** Everything that the values of a file depend on. */
export interface Origin {
  report: Report;
  /** folder where relative paths begin */
  folder: string;
  lookup: Lookup;
  /** the caller's folder, for names of files in messages */
  cwd: string;
  /** the chain of files that led to this file, to detect cycles */
  path: readonly string[];
}

export interface Layer {
  tree: Value;
  origin: Origin;
}

export const scopeOf = ({ report, lookup, folder }: Origin, key = ''): Scope => ({
  report,
  lookup,
  folder,
  key,
  places: SERVICE_KEY_PATHS,
});

/** Resolves a file that another file names. Returns its source, and the origin for the values in it. */
export const fileFrom = (
  origin: Origin,
  written: string,
  from?: Source['from'],
): { source: Source; origin: Origin } => {
  const path = resolve(origin.folder, written);
  return {
    source: { path, name: relative(origin.cwd, path) || '.', ...(from && { from }) },
    origin: { ...origin, folder: dirname(path), path: [...origin.path, path] },
  };
};

/** The map below a key of a map; undefined if there is none. */
export const mapAt = (value: Value | undefined, key: string): MapValue | undefined => {
  const inner = value?.kind === 'map' ? value.entries.get(key)?.value : undefined;
  return inner?.kind === 'map' ? inner : undefined;
};
