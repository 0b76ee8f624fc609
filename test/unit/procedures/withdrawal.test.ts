/**
 * The law of rule C13 on slow hosts: no kernel leads new connections to a container that gets its stop
 * signal.
 */
import { expect, it } from 'vitest';
import { trackServingContainers } from '../../../agent/drivers/network/in-service.ts';
import { servingAddresses } from '../../../agent/drivers/network/tcp-flows.ts';
import { withTrafficWithdrawal } from '../../../agent/features/withdrawal.ts';
import { serveCall } from '../../../agent/serve/api/calls.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { DEFAULT_TUNABLES } from '../../../protocol/base/config.ts';
import type { EngineOp } from '../../../protocol/base/engine.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { attach, perform } from '../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../sim/machine/host.ts';
import { programNet } from '../../../sim/machine/host-network.ts';
import { createMesh, deploy, serviceSpec } from '../../../sim/mesh/mesh.ts';
import { hostOf, runningOn } from '../mesh/scenario.ts';
import { openCall } from './fakes/calls.ts';
import { enter, type Life, later } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';

fakeMachine();

/** A kernel that loads each plan `lagMs` late. */
function openKernel(life: Life) {
  const inService = trackServingContainers();
  const kernel = {
    life,
    lagMs: 0,
    leadsTo: new Set<string>(),
    network: { inService: inService.within },
    load: (plan: OverlayPlan): void =>
      later(life, kernel.lagMs, () => {
        kernel.leadsTo = servingAddresses(plan);
        inService.follow(plan);
      }),
  };
  return kernel;
}

interface Story {
  kernels: Map<HostId, ReturnType<typeof openKernel>>;
  /**
   * for each stop signal: how many hosts still led to the container, and how long the signal was held back
   */
  stops: { leading: number; heldMs: number }[];
}

function shellOf({ kernels, stops }: Story, host: Host) {
  const life: Life = { world: host.world, root: '', isDead: false, onStep: () => undefined };
  const kernel = openKernel(life);
  kernels.set(host.id, kernel);
  const askedAt = new Map<EngineOp, number>();
  const call = async (to: HostId) => {
    const called = kernels.get(to)!;
    const [own, other] = openCall(life, called.life).streams;
    const context = { network: called.network, isOperator: () => false, log: () => undefined };
    later(called.life, 1, () => serveCall(context as never, host.id, other));
    return own;
  };
  const observed = (op: EngineOp): void => {
    const seen = op.op === 'stop' ? host.engine.containers.get(op.name)?.seen : undefined;
    if (seen?.state === 'running') {
      const leading = [...kernels.values()].filter(({ leadsTo }) => leadsTo.has(seen.address!)).length;
      stops.push({ leading, heldMs: host.world.now - askedAt.get(op)! });
    }
    perform(host.engine, op);
  };
  const parts = { identity: { host: host.id }, mesh: { call }, network: kernel.network };
  const engine = withTrafficWithdrawal({ perform: observed }, () => ({ ...parts, loop: host.agent!.loop }));
  return {
    start: attach.bind(null, host.engine),
    duty: () => undefined,
    engine: (op: EngineOp): void => {
      askedAt.set(op, host.world.now);
      enter(life, () => engine.perform(op));
    },
    network: (plan: OverlayPlan): void => {
      programNet(host, later.bind(null, life), plan);
      kernel.load(plan);
    },
  };
}

/**
 * Lets h3 return from a power loss, and returns the stop of the replica that moves there. h1 and h2 slow down
 * once its successor runs.
 */
async function stopOfMove(seed: number, slowness: () => { diskMs: number; kernelMs: number }) {
  const story: Story = { kernels: new Map(), stops: [] };
  const mesh = createMesh({
    hosts: 3,
    seed,
    range: parseAddressRange('10.208.0.0/12')!,
    tunables: { firstTaskMs: 200, laterTaskMs: 200, rebalanceAfterMs: 3_000 },
    shell: (host) => shellOf(story, host),
  });
  const third = hostOf(mesh, 3);
  await play({ mesh }, 3_000);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('app', 3));
  await play({ mesh }, 3_000);
  cutPower(third);
  await play({ mesh }, 10_000);
  boot(third);
  await play({ mesh }, 60_000, () => runningOn(third).length > 0);
  for (const host of mesh.hosts.slice(0, 2)) {
    const { diskMs, kernelMs } = slowness();
    host.disk.slowMs = diskMs;
    story.kernels.get(host.id)!.lagMs = kernelMs;
  }
  await play({ mesh }, 60_000, () => story.stops.length > 0);
  expect(story.stops).toHaveLength(1);
  return story.stops[0]!;
}

it.each([1, 2, 3, 4, 5, 6])('no slow host leads to a replica that is stopped (seed %i)', async (seed) => {
  const random = createRandom(seed);
  const slowness = () => ({ diskMs: randomBelow(random, 3_000), kernelMs: randomBelow(random, 4_000) });
  expect((await stopOfMove(seed, slowness)).leading).toBe(0);
});

it('quick hosts delay a stop by one question only', async () => {
  const { leading, heldMs } = await stopOfMove(1, () => ({ diskMs: 0, kernelMs: 100 }));
  expect(leading).toBe(0);
  expect(heldMs).toBeLessThan(20);
});

it('a kernel that never follows does not prevent the stop', async () => {
  const { leading, heldMs } = await stopOfMove(1, () => ({ diskMs: 0, kernelMs: 600_000 }));
  expect(leading).toBe(2);
  expect(heldMs).toBeCloseTo(DEFAULT_TUNABLES.slowHostMs);
});
