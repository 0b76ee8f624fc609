/** Applies the tags `!reset` and `!override`: the value of earlier layers is dropped instead of merged. */
import type { MapValue, Value } from '../read/tree.ts';
import { problem, type Report } from '../report.ts';
import type { Layer } from './layer.ts';

/** Paths of all values with a tag. Items of lists have no path, since earlier files may have other items at the same position. */
const taggedIn = (
  value: Value,
  report: Report,
  path: string[] = [],
): { path: string[]; tag: Value['tag'] }[] => {
  if (value.tag) return [{ path, tag: value.tag }];
  if (value.kind === 'list')
    for (const { tag, at } of value.items)
      if (tag) problem(report, at, path.join('.'), `write !${tag} before the whole list, not in it`);
  if (value.kind !== 'map') return [];
  return [...value.entries].flatMap(([key, entry]) => taggedIn(entry.value, report, [...path, key]));
};

/** A copy without the value at this path. */
const without = (value: Value, [key = '', ...rest]: string[]): Value => {
  const entry = value.kind === 'map' ? value.entries.get(key) : undefined;
  if (value.kind !== 'map' || !entry) return value;
  const entries: MapValue['entries'] = new Map(value.entries);
  if (rest.length === 0) entries.delete(key);
  else entries.set(key, { ...entry, value: without(entry.value, rest) });
  return { ...value, entries };
};

export const applyResets = (layers: readonly Layer[]): Layer[] =>
  layers.reduce<Layer[]>((earlier, layer) => {
    const tagged = taggedIn(layer.tree, layer.origin.report);
    const drop = (from: Layer, paths: typeof tagged): Layer => ({
      ...from,
      tree: paths.reduce((tree, { path }) => without(tree, path), from.tree),
    });
    const own = drop(
      layer,
      tagged.filter(({ tag }) => tag === 'reset'),
    );
    return [...earlier.map((one) => drop(one, tagged)), own];
  }, []);
