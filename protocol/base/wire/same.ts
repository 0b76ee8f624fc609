/**
 * True if both are the same plain data, whatever the order of their keys. This matches what a signature would
 * cover.
 */
export function sameValue(a: unknown, b: unknown): boolean {
  return isSame(a ?? null, b ?? null);
}

function isSame(a: unknown, b: unknown): boolean {
  if (a === b || Object.is(a, b)) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (a instanceof Uint8Array) return b instanceof Uint8Array && sameBytes(a, b);
  if (b instanceof Uint8Array) return false;
  if (Array.isArray(a) || Array.isArray(b)) return isSameList(a, b);
  return isSameFields(a, b);
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

const isSameList = (a: object, b: object): boolean =>
  Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, i) => isSame(item, b[i]));

/** A field that is undefined counts as absent. */
function isSameFields(a: object, b: object): boolean {
  for (const key of Object.keys(a)) if (!isSame(Reflect.get(a, key), Reflect.get(b, key))) return false;
  for (const key of Object.keys(b))
    if (!Object.hasOwn(a, key) && !isSame(Reflect.get(a, key), Reflect.get(b, key))) return false;
  return true;
}
