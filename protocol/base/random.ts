/**
 * The seeded random generator in the core's state (mulberry32). With the same seed a recorded run repeats
 * exactly.
 */
export interface Random {
  seed: number;
}

export const createRandom = (seed: number): Random => ({ seed: seed >>> 0 });

/** Returns a fraction, evenly distributed in [0, 1). */
export function randomFraction(random: Random): number {
  random.seed = (random.seed + 0x6d2b79f5) >>> 0;
  let t = random.seed;
  t = Math.imul(t ^ (t >>> 15), t | 1);
  t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
  return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
}

/** Returns an integer, evenly distributed in [0, bound). */
export const randomBelow = (random: Random, bound: number): number =>
  Math.floor(randomFraction(random) * bound);

/**
 * Hashes text to 32 bits (FNV-1a with a final mix), for rings, buckets and ties. It proves
 * nothing about untrusted data.
 */
export const hash32 = (text: string): number => mix(absorb(FNV_BASIS, text));

/** Returns `hash32` for texts that all follow one prefix, which is then read only once. */
export function prefixHasher(prefix: string): (text: string) => number {
  const begun = absorb(FNV_BASIS, prefix);
  return (text) => mix(absorb(begun, text));
}

const FNV_BASIS = 0x811c9dc5 | 0;

function absorb(begun: number, text: string): number {
  let h = begun;
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193);
  return h;
}

function mix(absorbed: number): number {
  let h = absorbed;
  h ^= h >>> 16;
  h = Math.imul(h, 0x7feb352d);
  h ^= h >>> 15;
  h = Math.imul(h, 0x846ca68b);
  return (h ^ (h >>> 16)) >>> 0;
}

/** Hashes text to digits and lowercase letters, for ids. */
export function hashText(text: string, length: number): string {
  let letters = '';
  while (letters.length < length)
    letters += hash32(`${letters.length} ${text}`).toString(36).padStart(5, '0').slice(-5);
  return letters.slice(0, length);
}
