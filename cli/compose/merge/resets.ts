/** Applies the tags `!reset` and `!override`: the value of earlier layers is dropped instead of merged. */
import type { MapValue, Value } from '../read/tree.ts';
import { problem, type Report } from '../report.ts';
import type { Layer } from './layer.ts';

/**
 * Paths of all values with a tag. Items of lists have no path, since earlier files may have other items at
 * the same position.
 */
const taggedIn = (
  value: Value,
  report: Report,
  path: string[] = [],
): { path: string[]; tag: Value['tag'] }[] => {
  if (value.tag) return [{ path, tag: value.tag }];
  if (value.kind === 'list')
    for (const { tag, at } of value.items)
      if (tag) problem(report, at, path.join('.'), `put !${tag} before the whole list, not in it`);
  if (value.kind !== 'map') return [];
  return [...value.entries].flatMap(([key, entry]) => taggedIn(entry.value, report, [...path, key]));
};

/** Paths as a tree. `true` stands for the whole value at a key. */
type Paths = Map<string, Paths | true>;

const addPath = (paths: Paths, [key, ...rest]: readonly string[]): void => {
  if (key === undefined) return;
  const inner = rest.length === 0 ? true : (paths.get(key) ?? new Map());
  paths.set(key, inner);
  if (inner !== true) addPath(inner, rest);
};

/** A copy without the values at these paths. */
const without = (value: Value, paths: Paths | undefined): Value => {
  if (value.kind !== 'map' || !paths?.size) return value;
  const entries: MapValue['entries'] = new Map();
  for (const [key, entry] of value.entries) {
    const inner = paths.get(key);
    if (inner !== true) entries.set(key, { ...entry, value: without(entry.value, inner) });
  }
  return { ...value, entries };
};

/** Goes from the last layer to the first, so that each layer is copied once. */
export const applyResets = (layers: readonly Layer[]): Layer[] => {
  const dropped: Paths = new Map();
  return layers
    .map((layer) => ({ layer, tagged: taggedIn(layer.tree, layer.origin.report) }))
    .reverse()
    .map(({ layer, tagged }) => {
      for (const { path, tag } of tagged) if (tag === 'reset') addPath(dropped, path);
      const tree = without(layer.tree, dropped);
      for (const { path } of tagged) addPath(dropped, path);
      return { ...layer, tree };
    })
    .reverse();
};
