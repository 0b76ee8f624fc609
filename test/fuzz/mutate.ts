/** Makes inputs from valid samples, by small changes of their bytes, texts and structure. */
import { type Random, randomBelow } from '../../protocol/base/random.ts';
import { chance } from '../../sim/faults/draws.ts';
import { pick } from '../../sim/run/event.ts';

const NUMBERS = [
  0,
  1,
  -1,
  2,
  0.5,
  255,
  256,
  65_535,
  65_536,
  2 ** 31,
  2 ** 32,
  8.64e15 + 1,
  2 ** 53 - 1,
  1e300,
];
// biome-ignore format: one line for each family
const WORDS = [
  '', ' ', '\n', '\t', '\0', '\u001b[2J', 'é', '😀', '\ud800', 'x'.repeat(301),
  '__proto__', 'constructor', 'toString', 'length',
  '.', '..', '/', ':', '|', '-', '_', '=', '==', ',', '@', '*', '%', '%zz', '\\', '"', "'", '#',
  '$', '${', '{{', '}}', '[', ']', '{', '(', '&a ', '*a', '!reset ', '<<: ', '- ', ': ',
  '0', '-1', '1e999', '99999999999999999999', '1-65535', 'null', 'true', '[]', '{}', '[null]',
];
const VALUES: unknown[] = [
  null,
  true,
  false,
  [],
  {},
  [null],
  [[]],
  [{}],
  { toString: 1 },
  Number.NaN,
  new Uint8Array(0),
];

type Branch = Record<string, unknown> | unknown[];
const isBranch = (value: unknown): value is Branch =>
  typeof value === 'object' && value !== null && !(value instanceof Uint8Array);

/** The fields of all samples. A mutation that takes its value from them often passes the first checks. */
export interface Donors {
  fields: [key: string, value: unknown][];
  byKey: Map<string, unknown[]>;
  /** the fields that stand beside a key in some sample */
  beside: Map<string, [key: string, value: unknown][]>;
}

export function donorsOf(samples: readonly unknown[]): Donors {
  const donors: Donors = { fields: [], byKey: new Map(), beside: new Map() };
  const listAt = <T>(map: Map<string, T[]>, key: string): T[] => map.get(key) ?? map.set(key, []).get(key)!;
  const visit = (branch: unknown): void => {
    if (!isBranch(branch)) return;
    const fields = Object.entries(branch);
    for (const [key, value] of fields) {
      donors.fields.push([key, value]);
      listAt(donors.byKey, key).push(value);
      listAt(donors.beside, key).push(...fields.slice(0, 40));
      visit(value);
    }
  };
  samples.forEach(visit);
  return donors;
}

/** Changes, cuts, inserts or repeats bytes. */
export function mutateBytes(random: Random, sample: Uint8Array): Uint8Array {
  const bytes = Uint8Array.from(sample);
  const at = randomBelow(random, bytes.length + 1);
  const how = randomBelow(random, 8);
  if (how === 0) return bytes.slice(0, at);
  if (how === 1) return bytes.fill(pick(random, [0, 0xff]), at, at + 1 + randomBelow(random, 8));
  if (how < 4) {
    const rest = bytes.subarray(Math.max(0, at + randomBelow(random, 17) - 8));
    return new Uint8Array(Buffer.concat([bytes.subarray(0, at), rest]));
  }
  do {
    const place = randomBelow(random, bytes.length);
    bytes[place] = chance(random, 0.5)
      ? randomBelow(random, 256)
      : bytes[place]! ^ (1 << randomBelow(random, 8));
  } while (chance(random, 0.5));
  return bytes;
}

/** Puts a word in the place of up to three characters, or of the rest. */
export function mutateText(random: Random, text: string): string {
  const at = randomBelow(random, text.length + 1);
  const rest = chance(random, 0.1) ? '' : text.slice(at + randomBelow(random, 4));
  return text.slice(0, at) + pick(random, WORDS) + rest;
}

/** Returns a copy of plain data with one change, or with a few. */
export function mutate(random: Random, sample: unknown, donors: Donors): unknown {
  let value = sample;
  do value = changeWithin(random, value, '', donors);
  while (chance(random, 0.3));
  return value;
}

function changeWithin(random: Random, value: unknown, name: string, donors: Donors): unknown {
  const keys = isBranch(value) ? Object.keys(value) : [];
  if (!isBranch(value) || keys.length === 0 || chance(random, 0.05))
    return replace(random, value, name, donors);
  // Half of the choices prefer a branch. Otherwise the deep fields of a specification would seldom change.
  const deep = chance(random, 0.5) ? keys.filter((key) => isBranch(Reflect.get(value, key))) : [];
  const key = pick(random, deep.length > 0 ? deep : keys);
  const inner = Reflect.get(value, key);
  const how = randomBelow(random, 20);
  if (Array.isArray(value)) {
    if (how === 0) return value.toSpliced(Number(key), 1);
    return how === 1 ? [...value, inner] : value.with(Number(key), changeWithin(random, inner, key, donors));
  }
  const { [key]: _, ...others } = value;
  if (how === 0) return others;
  if (how === 1)
    return { ...others, [chance(random, 0.5) ? pick(random, WORDS) : mutateText(random, key)]: inner };
  if (how > 3) return { ...value, [key]: changeWithin(random, inner, key, donors) };
  const [added, given] = pick(random, donors.beside.get(key) ?? donors.fields);
  return { ...value, [added]: how === 2 ? given : changeWithin(random, given, added, donors) };
}

function replace(random: Random, value: unknown, name: string, donors: Donors): unknown {
  const how = randomBelow(random, 10);
  const namesakes = donors.byKey.get(name);
  if (how < 2 && namesakes) return pick(random, namesakes);
  if (how === 2) return pick(random, donors.fields)[1];
  if (how === 3) return pick(random, pick<unknown[]>(random, [VALUES, VALUES, NUMBERS, WORDS]));
  if (typeof value === 'string') return how < 6 ? pick(random, WORDS) : mutateText(random, value);
  if (typeof value === 'number') return how < 8 ? pick(random, NUMBERS) : value + pick(random, [-1, 1]);
  if (typeof value === 'boolean') return !value;
  return value instanceof Uint8Array ? mutateBytes(random, value) : pick(random, VALUES);
}
