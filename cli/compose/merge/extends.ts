/**
 * Finds the base services that `extends` names. Each base becomes a layer before the layer of the file that
 * extends it.
 */

import { readExtends } from '../keys/extends.ts';
import { readTree } from '../read/files.ts';
import { MAX_LEVELS, refuseProject } from '../read/limits.ts';
import type { Position } from '../read/position.ts';
import { countUse, type MapValue, type Value } from '../read/tree.ts';
import { problem } from '../report.ts';
import { fileFrom, type Layer, mapAt, type Origin, scopeOf } from './layer.ts';

const only = (key: string, at: Position, value: Value): MapValue => ({
  kind: 'map',
  at,
  entries: new Map([[key, { keyAt: at, value }]]),
});

interface Found {
  value: Value;
  /** the file that contains the service */
  tree: Value;
  origin: Origin;
}

/** The service that `service` extends; undefined with a problem if there is none. */
const baseOf = ({ value, tree, origin }: Found, key: string): Found | undefined => {
  const entry = value.kind === 'map' ? value.entries.get('extends') : undefined;
  const wanted = entry && readExtends(entry.value, scopeOf(origin, key));
  if (!entry || !wanted) return undefined;
  const { at } = entry.value;
  const other = wanted.file === undefined ? undefined : fileFrom(origin, wanted.file, { at, key });
  const found = other ? readTree(other.source, origin.report) : tree;
  const base = mapAt(found, 'services')?.entries.get(wanted.service)?.value;
  if (found && base) return { value: base, tree: found, origin: other?.origin ?? origin };
  const file = other?.source.name ?? at.file;
  if (found) problem(origin.report, at, key, `${file} has no service '${wanted.service}'`);
  return undefined;
};

const placeOf = ({ value: { at } }: Found): string => `${at.file}:${at.line}:${at.column}`;

/** Follows the chain of `extends` and returns all base services, in the order in which they are merged. */
const basesOf = (service: Found, key: string): Found[] => {
  const found: Found[] = [];
  const seen = new Set([placeOf(service)]);
  for (let base = baseOf(service, key); base; base = baseOf(base, key)) {
    if (seen.has(placeOf(base))) {
      problem(service.origin.report, service.value.at, key, 'the service extends itself');
      break;
    }
    seen.add(placeOf(base));
    if (found.length >= MAX_LEVELS)
      refuseProject(
        service.value.at,
        `more than ${MAX_LEVELS} services extend each other in a chain; shorten it`,
      );
    countUse(base.value, service.origin.report);
    found.unshift(base);
  }
  return found;
};

/**
 * Returns a layer for each base service of a file. An extra first layer has only the names, to keep the
 * file's order of services.
 */
export const extendedLayers = ({ tree, origin }: Layer): Layer[] => {
  const services = mapAt(tree, 'services');
  const bases = [...(services?.entries ?? [])].flatMap(([name, { keyAt, value }]) =>
    basesOf({ value, tree, origin }, `services.${name}.extends`).map((base): Layer => {
      const service = only(name, keyAt, base.value);
      return { tree: only('services', keyAt, service), origin: base.origin };
    }),
  );
  if (!services || bases.length === 0) return [];
  const names = [...services.entries].map(([name, { keyAt }]) => {
    const value: Value = { kind: 'scalar', at: keyAt, text: '', quoted: false };
    return [name, { keyAt, value }] as const;
  });
  const order: MapValue = { ...services, entries: new Map(names) };
  return [{ tree: only('services', services.at, order), origin }, ...bases];
};
