/**
 * Finds keys of a new specification that nothing applies. Otherwise containers would silently run without
 * these settings.
 */
import { isPlainObject } from './parts.ts';

/**
 * Default values that Docker's clients send. Both endpoint modes stand here, since every version stores them
 * as they are.
 */
const DEFAULTS: Record<string, readonly unknown[]> = {
  'EndpointSpec.Mode': ['vip', 'dnsrr'],
  'TaskTemplate.Runtime': ['container'],
  'TaskTemplate.ContainerSpec.Isolation': ['default'],
  'TaskTemplate.ContainerSpec.Privileges.Seccomp.Mode': ['default'],
  'TaskTemplate.ContainerSpec.Privileges.AppArmor.Mode': ['default'],
};

/**
 * Returns one line about the first key of `given` that is not in `known`, or null. `known` holds everything
 * that will be applied.
 */
export function unsupportedKeyFault(given: unknown, known: unknown): string | null {
  const path = firstUnknown(given, known, '');
  return path === null ? null : `${path} is not supported`;
}

function firstUnknown(given: unknown, known: unknown, path: string): string | null {
  if (isEmptyOrDefault(given, path)) return null;
  if (isPlainObject(given)) {
    for (const [key, value] of Object.entries(given)) {
      const held = isPlainObject(known) && Object.hasOwn(known, key) ? known[key] : undefined;
      const found = firstUnknown(value, held, path ? `${path}.${key}` : key);
      if (found !== null) return found;
    }
    return null;
  }
  if (Array.isArray(given) && Array.isArray(known)) {
    const items = given.map((item, at) => firstUnknown(item, known[at], `${path}[${at}]`));
    return items.find((found) => found !== null) ?? null;
  }
  return known === undefined ? path : null;
}

/**
 * True if a value asks for nothing: it is empty, or Docker's default. Docker's clients send many such values.
 */
export function isEmptyOrDefault(value: unknown, path: string): boolean {
  if (value === undefined || value === null || value === '') return true;
  const defaults = DEFAULTS[path];
  if (defaults) return defaults.includes(value);
  if (isPlainObject(value))
    return Object.entries(value).every(([key, inner]) => isEmptyOrDefault(inner, `${path}.${key}`));
  return value === 0 || value === false || (Array.isArray(value) && value.length === 0);
}
