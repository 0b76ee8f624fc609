/** Tasks go where there really is memory for them, and always find a host (rule C66). */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { running } from '../../../../sim/engine/engine.ts';
import { cutPower, type Host } from '../../../../sim/machine/host.ts';
import { type Loads, measureLoads, memoryMilleOf } from '../../../../sim/mesh/loads.ts';
import { alive, commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const SEEDS = Number(process.env['SHOAL_TEST_SEEDS'] ?? 6);
const MIB = 2 ** 20;

const plans = fc.record({
  used: fc.array(fc.constantFrom(100, 600, 800, 900, 940, 990), { minLength: 3, maxLength: 5 }),
  mebibytes: fc.integer({ min: 300, max: 1200 }),
  replicas: fc.integer({ min: 3, max: 8 }),
});

it.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'seed %i fills no host while another has room',
  async (seed) => {
    const { used, mebibytes, replicas } = (await fc.sample(fc.noBias(plans), { seed, numRuns: 1 }))[0]!;
    const mesh = readyMesh(used.length, { seed });
    const loads: Loads = {
      ofHost: (host) => ({ memoryMille: used[mesh.hosts.indexOf(host)]! }),
      bytesOf: () => mebibytes * MIB,
    };
    const tasksOn = (host: Host): number => running(host.engine).length;
    measureLoads(mesh, loads);
    runFor(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    runFor(mesh, 80_000);
    const scale = () => commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'web', replicas });
    const loseHost = () => cutPower(mesh.hosts.toSorted((a, b) => tasksOn(b) - tasksOn(a))[0]!);
    // The auction may overestimate each new task by half.
    const needMille = (1.5 * mebibytes * 1000) / 8192;
    for (const step of [scale, loseHost]) {
      const before = alive(mesh).map((host) => ({
        host,
        tasks: tasksOn(host),
        mille: memoryMilleOf(host, loads),
      }));
      step();
      runFor(mesh, 90_000);
      const hosts = before
        .filter(({ host }) => host.agent)
        .map((one) => ({ ...one, added: tasksOn(one.host) - one.tasks }));
      const hasRoom = hosts.some(({ mille, added }) => mille + (added + 1) * needMille < 950);
      const overfilled = hosts.filter(({ host, added }) => added > 0 && memoryMilleOf(host, loads) > 951);
      if (hasRoom)
        expect(
          overfilled.map(({ host }) => host.name),
          step.name,
        ).toEqual([]);
      expect(alive(mesh).flatMap(({ engine }) => running(engine))).toHaveLength(replicas);
    }
  },
);

it('a leak causes a few writes, and a constant use none', () => {
  const mesh = readyMesh(1);
  const writes = (): number => stateOf(hostOf(mesh, 1)).meta.seq;
  let bytes = MIB;
  measureLoads(mesh, { ofHost: () => ({}), bytesOf: () => bytes });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  runFor(mesh, 40_000);
  const before = writes();
  for (; bytes < 4096 * MIB; bytes *= 1.05) runFor(mesh, 5_000);
  // These are the steps from 32 MiB to 4 GiB, and three of the host's load.
  expect(writes() - before).toBe(13 + 3);
  bytes = MIB;
  runFor(mesh, 600_000);
  // Only the host's load falls again.
  expect(writes() - before).toBe(13 + 4);
});
