/** Reads `include` of a file, which names other projects. `merge/layers.ts` reads their files. */
import type { Position } from '../read/position.ts';
import type { Value } from '../read/tree.ts';
import { readList, readText, reject, type Scope } from '../read/values.ts';
import { field, type Keys, readKeys } from './key.ts';

interface Included {
  path?: string[];
  folder?: string;
  envFiles?: string[];
}

export type Inclusion = Included & { at: Position; path: string[] };

/** Reads one path or a list of them. */
export const readPaths = (value: Value, scope: Scope): string[] | undefined => {
  if (value.kind === 'list') return readList(value, scope, 'paths', readText);
  const one = readText(value, scope);
  return one === undefined ? undefined : [one];
};

export const INCLUDE_KEYS: Keys<Included> = {
  env_file: field('envFiles', readPaths),
  path: field('path', readPaths),
  project_directory: field('folder', readText),
};

const readInclusion = (value: Value, scope: Scope): Inclusion | undefined => {
  const draft: Included = {};
  if (value.kind === 'map') readKeys(INCLUDE_KEYS, value, draft, scope);
  else draft.path = readPaths(value, scope) ?? [];
  const { path } = draft;
  if (path !== undefined) return { ...draft, at: value.at, path };
  const isMissing = value.kind === 'map' && !value.entries.has('path');
  return isMissing ? reject(value, scope, 'expected path, the file to include') : undefined;
};

export const readInclude = (value: Value, scope: Scope): Inclusion[] =>
  readList(value, scope, 'files', readInclusion) ?? [];
