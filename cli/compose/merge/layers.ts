/**
 * Turns compose files into layers. `extends` and `include` insert further layers before the layer of their
 * file.
 */

import { resolve } from 'node:path';
import { type Inclusion, readInclude } from '../keys/include.ts';
import { lookupWithFiles, readTree, type Source } from '../read/files.ts';
import { MAX_LEVELS, refuseProject } from '../read/limits.ts';
import { countUse, type Value } from '../read/tree.ts';
import { problem } from '../report.ts';
import { extendedLayers } from './extends.ts';
import type { Layer, Origin } from './layer.ts';
import { fileFrom, scopeOf } from './layer.ts';
import { applyResets } from './resets.ts';

const layersOf = (tree: Value, origin: Origin): Layer[] => {
  if (origin.path.length > MAX_LEVELS)
    refuseProject(tree.at, `more than ${MAX_LEVELS} files include each other in a chain; shorten it`);
  countUse(tree, origin.report);
  const own = { tree, origin };
  const read = (source: Source, inner: Origin): Layer[] => {
    const included = readTree(source, origin.report);
    return included ? layersOf(included, inner) : [];
  };
  return [...includedLayers(own, read), ...extendedLayers(own), own];
};

export const readLayers = (trees: readonly Value[], origin: Origin): Layer[] =>
  applyResets(trees.flatMap((tree) => layersOf(tree, origin)));

/** The name of an included project does not matter. */
const withoutName = (tree: Value): Value => {
  if (tree.kind !== 'map') return tree;
  return { ...tree, entries: new Map([...tree.entries].filter(([key]) => key !== 'name')) };
};

const originOf = (outer: Origin, { at, path: [first = ''], folder, envFiles }: Inclusion): Origin => {
  const { origin } = fileFrom(outer, first);
  const own = folder === undefined ? origin.folder : resolve(outer.folder, folder);
  const from = { ...outer, folder: own };
  const sources = envFiles?.map((file) => fileFrom(outer, file, { at, key: 'include' }).source) ?? [
    fileFrom(from, '.env').source,
  ];
  const lookup = lookupWithFiles(outer.lookup, sources, outer.report, envFiles === undefined);
  return { ...from, lookup };
};

/**
 * Reads the files that a file includes. They have their own folder and variables, and become layers before
 * that file. `read` gives the layers of one file.
 */
const includedLayers = (
  { tree, origin }: Layer,
  read: (source: Source, origin: Origin) => Layer[],
): Layer[] => {
  const entry = tree.kind === 'map' ? tree.entries.get('include') : undefined;
  if (!entry) return [];
  const inclusions = readInclude(entry.value, scopeOf(origin, 'include'));
  const layers = inclusions.flatMap((inclusion) => {
    const inner = originOf(origin, inclusion);
    return inclusion.path.flatMap((written) => {
      const { source, origin: named } = fileFrom(origin, written, { at: inclusion.at, key: 'include' });
      if (!origin.path.includes(String(source.path))) return read(source, { ...inner, path: named.path });
      problem(origin.report, inclusion.at, 'include', `${source.name} includes itself`);
      return [];
    });
  });
  return layers.map((layer) => ({ ...layer, tree: withoutName(layer.tree) }));
};
