import { hlcWall } from '../../protocol/base/time.ts';
import { TRUE_WALL_MS } from '../machine/clocks.ts';
import type { Host } from '../machine/host.ts';
import { type Check, type Memory, remembering } from './check.ts';
import { begun } from './truth.ts';

const recall = remembering(() => ({ aheadMs: 0 }));

function noteOffset(memory: Memory, { clockOffsetMs }: Host): void {
  const most = recall(memory);
  most.aheadMs = Math.max(most.aheadMs, clockOffsetMs);
}

/**
 * No stamp is further ahead than the fastest clock has ever been, plus the allowed difference of two clocks.
 */
export const clockBounded: Check = {
  name: 'no stamp is far ahead of all clocks',
  when: 'anytime',
  source: 'rule R13',
  // A clock may be ahead for less than the time between two looks, so note it at each write too.
  wrote: (_mesh, memory, { host }) => {
    noteOffset(memory, host);
    return [];
  },
  look: (mesh, memory) => {
    const most = recall(memory);
    for (const host of mesh.hosts) noteOffset(memory, host);
    return begun(mesh).flatMap(({ host, state }) => {
      const skewMs = state.config.tunables.maxClockSkewMs;
      const limit = TRUE_WALL_MS + mesh.world.now + most.aheadMs;
      const aheadMs = hlcWall(state.meta.hlc) - limit - skewMs;
      return aheadMs > 0 ? [`${host.name} stamps ${Math.round(aheadMs)} ms too far ahead`] : [];
    });
  },
};
