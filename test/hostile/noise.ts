/** Makes random bytes, the same in every run. */
import { createRandom, randomBelow } from '../../protocol/base/random.ts';

const random = createRandom(20);

const below = (limit: number): number => randomBelow(random, limit);

export function garbage(longest: number): Buffer {
  const out = Buffer.alloc(1 + below(longest));
  for (let i = 0; i < out.length; i++) out[i] = below(256);
  return out;
}

/** Changes one to three of the bytes, or cuts or extends them. */
export function mutated(bytes: Uint8Array): Buffer {
  const out = Buffer.from(bytes);
  for (let i = 0; i <= below(3); i++) out[below(out.length)] = below(256);
  if (below(4) === 0) return out.subarray(0, below(out.length));
  return below(4) === 0 ? Buffer.concat([out, garbage(64)]) : out;
}
