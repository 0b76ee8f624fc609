/** The load in a host's record follows lasting changes, and nothing else (rule C66). */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { hostBody } from '../../../../protocol/membership/verdict/view.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const mille = fc.integer({ min: 0, max: 1000 });
const peak = fc.array(mille, { maxLength: 5 });

/** Gives the first host one reading every five seconds. */
function measure(mesh: Mesh, readings: number[]): void {
  for (const cpuMille of readings) {
    hostOf(mesh, 1).agent?.loop.post({ kind: 'load', cpuMille, memoryMille: 0 });
    runFor(mesh, 5_000);
  }
}

const recordedIn = (mesh: Mesh): number =>
  hostBody(stateOf(hostOf(mesh, 2)), hostOf(mesh, 1).id)?.load?.cpuMille ?? 0;

it('other hosts learn of a lasting load, and short peaks cause no write', async () => {
  const mesh = readyMesh(2);
  const host = hostOf(mesh, 1);
  const law = fc.property(mille, fc.array(peak, { maxLength: 4 }), (usual, peaks) => {
    measure(mesh, Array(9).fill(usual));
    expect(Math.abs(recordedIn(mesh) - usual)).toBeLessThan(125);
    const writes = stateOf(host).meta.seq;
    for (const readings of peaks) measure(mesh, [...readings, usual]);
    expect(stateOf(host).meta.seq).toBe(writes);
  });
  await fc.assert(law, { numRuns: 20 });
});

it('records the load that has lasted, and not a peak at the moment of the write', async () => {
  const mesh = readyMesh(2);
  const law = fc.property(mille, mille, (usual, last) => {
    const before = recordedIn(mesh);
    measure(mesh, [before, ...Array(6).fill(usual), last]);
    const recorded = recordedIn(mesh);
    if (recorded !== before) expect(Math.abs(recorded - usual)).toBeLessThan(125);
  });
  await fc.assert(law, { numRuns: 30 });
});
