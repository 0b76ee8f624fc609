/** Turns compose files into layers. `extends` and `include` insert further layers before the layer of their file. */

import { readTree, type Source } from '../read/files.ts';
import { MAX_LEVELS, refuseProject } from '../read/limits.ts';
import { countUse, type Value } from '../read/tree.ts';
import { extendedLayers } from './extends.ts';
import { includedLayers } from './include.ts';
import type { Layer, Origin } from './layer.ts';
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
