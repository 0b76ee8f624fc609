/**
 * Small checks for untrusted plain data. Each returns the value, or throws a ShapeError that names its path.
 */
export class ShapeError extends Error {}

export type Validator<T> = (value: unknown, path: string) => T;
type Checked<C> = C extends Validator<infer T> ? T : never;

/**
 * Returns undefined for a value that `check` refuses. Hosts of other versions, and hostile members, may have
 * stored such a value.
 */
export const readIfValid = <T>(check: Validator<T>, value: unknown, path: string): T | undefined => {
  try {
    return check(value, path);
  } catch (error) {
    if (error instanceof ShapeError) return undefined;
    throw error;
  }
};

const bad = (path: string, expected: string): never => {
  throw new ShapeError(`${path || 'value'}: expected ${expected}`);
};

export const text =
  (max = 1024): Validator<string> =>
  (value, path) =>
    typeof value === 'string' && value.length <= max ? value : bad(path, `text of at most ${max} characters`);

/** Narrows a check by a condition. `expected` describes the values that meet it. */
export const refine =
  <T>(check: Validator<T>, holds: (value: T) => unknown, expected: string): Validator<T> =>
  (value, path) => {
    const read = check(value, path);
    if (holds(read)) return read;
    throw new ShapeError(`${path}: expected ${expected}`);
  };

export const matching = (max: number, form: RegExp, expected: string): Validator<string> =>
  refine(text(max), (read) => form.test(read), expected);

export const integer =
  (min = 0, max = Number.MAX_SAFE_INTEGER): Validator<number> =>
  (value, path) =>
    typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max
      ? value
      : bad(path, `an integer in ${min}..${max}`);

export const flag: Validator<boolean> = (value, path) =>
  typeof value === 'boolean' ? value : bad(path, 'true or false');

export const bytes =
  (min: number, max: number): Validator<Uint8Array> =>
  (value, path) =>
    value instanceof Uint8Array && value.length >= min && value.length <= max
      ? value
      : bad(path, `${min}..${max} bytes`);

export const oneOf =
  <T extends string | number>(...values: readonly T[]): Validator<T> =>
  (value, path) =>
    values.find((candidate) => candidate === value) ?? bad(path, `one of ${values.join(', ')}`);

export const list =
  <T>(item: Validator<T>, max = 1000): Validator<T[]> =>
  (value, path) =>
    Array.isArray(value) && value.length <= max
      ? value.map((entry, i) => item(entry, `${path}[${i}]`))
      : bad(path, `a list of at most ${max}`);

export const pair =
  <A, B>(first: Validator<A>, second: Validator<B>): Validator<[A, B]> =>
  (value, path) =>
    Array.isArray(value) && value.length === 2
      ? [first(value[0], `${path}[0]`), second(value[1], `${path}[1]`)]
      : bad(path, 'a pair');

export const optional =
  <T>(check: Validator<T>): Validator<T | undefined> =>
  (value, path) =>
    value === undefined || value === null ? undefined : check(value, path);

export const withDefault =
  <T>(check: Validator<T>, absent: T): Validator<T> =>
  (value, path) =>
    optional(check)(value, path) ?? absent;

export const nullable =
  <T>(check: Validator<T>): Validator<T | null> =>
  (value, path) =>
    value === undefined || value === null ? null : check(value, path);

export const dictionary =
  <T>(item: Validator<T>, max = 1000): Validator<Record<string, T>> =>
  (value, path) => {
    const entries = Object.entries(plainObject(value, path));
    if (entries.length > max) bad(path, `at most ${max} keys`);
    return Object.fromEntries(entries.map(([key, entry]) => [key, item(entry, `${path}.${key}`)]));
  };

/** Checks the known fields. Unknown fields are left out of the result, but stay in the signed bytes. */
export const object =
  <F extends Record<string, Validator<unknown>>>(fields: F): Validator<{ [K in keyof F]: Checked<F[K]> }> =>
  (value, path) => {
    const source = plainObject(value, path);
    const out: Record<string, unknown> = {};
    for (const key in fields) out[key] = fields[key]!(source[key], path ? `${path}.${key}` : key);
    return out as { [K in keyof F]: Checked<F[K]> };
  };

type Fields = Record<string, Validator<unknown>>;
type Read<F extends Fields> = { [K in keyof F]: Checked<F[K]> };
/** Fields that may be undefined may also be left out. */
type Terse<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & {
  [K in keyof T as undefined extends T[K] ? K : never]?: T[K];
};
export type TaggedUnion<S extends Record<string, Fields>> = {
  [K in keyof S]: { kind: K } & Terse<Read<S[K]>>;
}[keyof S];

/**
 * Reads an object of one of several kinds, named by its `kind`. Returns undefined for a kind that only a
 * later version knows.
 */
export const taggedUnion =
  <S extends Record<string, Fields>>(shapes: S): Validator<TaggedUnion<S> | undefined> =>
  (value, path) => {
    const kind = text(40)(plainObject(value, path).kind, `${path}.kind`);
    const fields = Object.hasOwn(shapes, kind) ? shapes[kind] : undefined;
    return fields && ({ kind, ...object(fields)(value, path) } as TaggedUnion<S>);
  };

/** Accepts any plain object as it is. For specifications, whose schema is Docker's. */
export function plainObject(value: unknown, path: string): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) {
    return bad(path, 'an object');
  }
  return value as Record<string, unknown>;
}
