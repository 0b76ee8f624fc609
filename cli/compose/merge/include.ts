/** Reads the files that a file includes. They have their own folder and variables, and become layers before that file. */
import { resolve } from 'node:path';
import { type Inclusion, readInclude } from '../keys/include.ts';
import { type Source, lookupWithFiles } from '../read/files.ts';
import type { Value } from '../read/tree.ts';
import { problem } from '../report.ts';
import { fileFrom, type Layer, type Origin, scopeOf } from './layer.ts';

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

/** `read` gives the layers of one file. */
export const includedLayers = (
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
