/** Makes the mesh of a plan, with the loads of its hosts and tasks. */

import type { AddressRange } from '../../protocol/base/addresses/range.ts';
import { createRandom, hash32 } from '../../protocol/base/random.ts';
import { slotService } from '../../protocol/base/slot.ts';
import { type Loads, measureLoads } from '../mesh/loads.ts';
import { createMesh, type Mesh } from '../mesh/mesh.ts';
import { equipAtRandom } from '../mesh/unlike.ts';
import { SHORT_WAITS, VISITED } from '../workload/autoscale.ts';
import { imageModel } from '../workload/images.ts';
import { START_MS } from '../world/world.ts';
import { pick } from './event.ts';
import type { Plan } from './plan.ts';

/** A range of only 32 blocks, so that hosts which join apart often take the same one. */
const FEW_BLOCKS: AddressRange = { first: 0x0a_d0_00, bits: 19 };
/** Each host gets another load this often. */
const SPELL_MS = 80_000;

/**
 * Loads change and some services leak until the faults end. From then on each use is constant, and full hosts
 * stay full.
 */
function loadsOf({ world }: Mesh, { seed, chaosMs, scaling }: Plan): Loads {
  const spells = (): number => Math.min(world.now - START_MS, chaosMs) / SPELL_MS;
  const choose = (what: string, values: number[]): number =>
    pick(createRandom(hash32(`${what} of ${seed}`)), values);
  const coresOf = (service: string): number | undefined =>
    service === VISITED ? choose(`visitors ${Math.floor(spells())}`, [0, 1, 2.5, 6]) : undefined;
  return {
    demand: scaling?.length ? { coresOf, startUpMs: 0 } : undefined,
    ofHost: ({ name }) => ({
      cpuMille: choose(`cpu ${name} ${Math.floor(spells())}`, [20, 20, 400, 1000]),
      memoryMille: choose(`memory ${name} ${Math.floor(spells())}`, [50, 50, 300, 600, 880, 970]),
    }),
    bytesOf({ claim }) {
      const mebibytes = choose(`size ${slotService(claim)}`, [10, 60, 300, 900]);
      const leak = choose(`leak ${slotService(claim)}`, [0, 0, 0, 1]);
      return Math.round(mebibytes * 2 ** 20 * (1 + leak * spells()));
    },
  };
}

export function meshOf(plan: Plan): Mesh {
  const mesh = createMesh({
    hosts: plan.hosts,
    seed: plan.seed,
    image: imageModel,
    older: plan.older,
    equip: plan.unlike?.length ? equipAtRandom : undefined,
    coreShares: plan.slowdowns?.map((slowdown) => 1 / slowdown),
    ...(plan.scaling?.length && { tunables: SHORT_WAITS }),
    ...(plan.isFlat && { range: FEW_BLOCKS }),
    ...(plan.home && { home: plan.home }),
  });
  if (plan.hasLoads) measureLoads(mesh, loadsOf(mesh, plan));
  return mesh;
}
