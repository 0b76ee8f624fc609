import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { hostBody } from '../../protocol/membership/verdict/view.ts';
import { type Check, remembering, type Wrote } from './check.ts';

interface Seen {
  /** by container */
  figures: Map<number, number>;
  strainedSince: Map<string, Millis>;
}

const recall = remembering(() => new WeakMap<State, Seen>());
/** Five minutes, less the time by which a slow disk may delay the first of two writes. */
const MIN_STRAIN_MS = 280_000;

/**
 * A container's figure only rises, and by half each time. A strain lasts for five minutes. Together these
 * bound the writes of a day. The end of each run shows that they stop once the use is constant.
 */
export const loadWritesBounded: Check = {
  name: 'measured load causes few writes',
  when: 'anytime',
  source: 'rules C66, V37',
  look: () => [],
  wrote(_mesh, memory, wrote) {
    const seen = recall(memory).get(wrote.state) ?? { figures: new Map(), strainedSince: new Map() };
    recall(memory).set(wrote.state, seen);
    return [...smallSteps(seen, wrote), ...briefStrains(seen, wrote)];
  },
};

const smallSteps = ({ figures }: Seen, { host, claims }: Wrote): string[] =>
  claims.flatMap(({ body: { usedBy, usedBytes = 0 } }) => {
    if (usedBy === undefined) return [];
    const before = figures.get(usedBy) ?? 0;
    figures.set(usedBy, usedBytes);
    if (usedBytes === before || usedBytes >= 1.49 * before) return [];
    return `${host.name} changes the memory of a container from ${before} to ${usedBytes}`;
  });

function briefStrains({ strainedSince }: Seen, { host, state }: Wrote): string[] {
  const body = hostBody(state, state.self);
  if (body?.nonce !== state.facts.nonce) return [];
  // The problem `no-memory` begins during the strain `memory`, and ends with it.
  const names = body?.strain?.filter((name) => name !== 'no-memory') ?? [];
  for (const name of names) if (!strainedSince.has(name)) strainedSince.set(name, state.now);
  return [...strainedSince].flatMap(([name, since]) => {
    if (names.includes(name)) return [];
    strainedSince.delete(name);
    return state.now - since < MIN_STRAIN_MS ? `${host.name} ends its strain ${name} too soon` : [];
  });
}
