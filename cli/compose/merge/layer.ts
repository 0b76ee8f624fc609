/** A file, or a part of one, as it is merged with others. Later layers win. */
import { dirname, relative, resolve } from 'node:path';
import { DEPLOY_KEYS, LIMIT_KEYS, PLACEMENT_KEYS, RESOURCE_KEYS } from '../keys/deploy.ts';
import { HEALTHCHECK_KEYS } from '../keys/healthcheck.ts';
import { SERVICE_KEYS } from '../keys/service.ts';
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

/** If several levels know a key, the first one counts. */
const LEVELS: [path: string, keys: object][] = [
  ['', SERVICE_KEYS],
  ['deploy.', DEPLOY_KEYS],
  ['deploy.placement.', PLACEMENT_KEYS],
  ['deploy.resources.', RESOURCE_KEYS],
  ['deploy.resources.limits.', LIMIT_KEYS],
  ['healthcheck.', HEALTHCHECK_KEYS],
];

/**
 * The path of each key below a service, for messages about keys on a wrong level: `replicas` ->
 * `deploy.replicas`.
 */
const SERVICE_KEY_PATHS: ReadonlyMap<string, string> = new Map(
  LEVELS.toReversed().flatMap(([path, keys]) =>
    Object.keys(keys).map((name): [string, string] => [name, `${path}${name}`]),
  ),
);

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
