/** Keeps `db.shop` from the internet after its service is gone, since `.shop` is a real domain (rule N8). */

import type { State } from '../../base/state.ts';
import { loadObject, loadObjects, saveObject } from '../../model/objects/store.ts';
import { removedNamesType } from '../../model/objects/types/removed-names.ts';
import { aliasesOf } from '../../model/services/attachments.ts';
import { isOneOff, type Service, shortName } from '../../model/services/read.ts';
import { lowerCase } from './name.ts';

/** After that, a container that needs the real `web.dev` reaches it. */
const RESERVED_MS = 30 * 86_400_000;

/** Nobody can register a name that ends otherwise, such as `db.pr-12`. */
const MAY_BE_PUBLIC = /\.([a-z]{2,}|xn--[^.]+)$/;

function qualifiedNames(service: Service): string[] {
  if (service.stack === null || isOneOff(service)) return [];
  const names = [shortName(service), ...aliasesOf(service), ...(service.deferred?.aliases ?? [])];
  return names
    .map((name) => lowerCase(`${name}.${service.stack}`))
    .filter((name) => MAY_BE_PUBLIC.test(name));
}

export function reserveDnsNames(state: State, removed: readonly Service[]): void {
  const names = new Set(removed.flatMap(qualifiedNames));
  if (names.size === 0) return;
  const before = loadObject(state, removedNamesType, state.self) ?? [];
  const all = [
    ...before.filter(({ name, until }) => until > state.wall && !names.has(name)),
    ...[...names].map((name) => ({ name, until: Math.floor(state.wall) + RESERVED_MS })),
  ];
  // A full row loses its oldest names.
  for (const at of all.keys())
    if (saveObject(state, removedNamesType, state.self, all.slice(at)) === null) break;
}

export function reservedDnsNames(state: State): string[] {
  const all = loadObjects(state, removedNamesType).flatMap(({ value }) => value ?? []);
  return [...new Set(all.filter(({ until }) => until > state.wall).map(({ name }) => name))].sort();
}
