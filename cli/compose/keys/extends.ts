/**
 * Reads `extends` of a service, which names the service that it is based on. `merge/extends.ts` finds that
 * service.
 */
import type { Value } from '../read/tree.ts';
import { readText, reject, type Scope } from '../read/values.ts';
import { field, type Keys, readKeys } from './key.ts';

interface Base {
  service?: string;
  /** the same file if absent */
  file?: string;
}

export const EXTENDS_KEYS: Keys<Base> = {
  file: field('file', readText),
  service: field('service', readText),
};

export const readExtends = (value: Value, scope: Scope): (Base & { service: string }) | undefined => {
  const base: Base = {};
  if (value.kind === 'map') readKeys(EXTENDS_KEYS, value, base, scope);
  else {
    const service = readText(value, scope);
    if (service === undefined) return undefined;
    base.service = service;
  }
  const { service } = base;
  if (service !== undefined) return { ...base, service };
  const isMissing = value.kind === 'map' && !value.entries.has('service');
  return isMissing ? reject(value, scope, 'expected service, the name of the service to extend') : undefined;
};
