/** The load in a host's record follows lasting changes, and nothing else (rule C66). */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { hostBody } from '../../../../protocol/membership/verdict/view.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const mille = fc.integer({ min: 0, max: 1000 });
const peak = fc.array(mille, { maxLength: 5 });

it('other hosts learn of a lasting load, and short peaks cause no write', () => {
  const mesh = readyMesh(2);
  const host = hostOf(mesh, 1);
  const measure = (readings: number[]): void => {
    for (const cpuMille of readings) {
      host.agent?.loop.post({ kind: 'load', cpuMille, memoryMille: 0 });
      runFor(mesh, 5_000);
    }
  };
  const law = fc.property(mille, fc.array(peak, { maxLength: 4 }), (usual, peaks) => {
    measure(Array(9).fill(usual));
    const recorded = hostBody(stateOf(hostOf(mesh, 2)), host.id)?.load?.cpuMille ?? 0;
    expect(Math.abs(recorded - usual)).toBeLessThan(125);
    const writes = stateOf(host).meta.seq;
    for (const readings of peaks) measure([...readings, usual]);
    expect(stateOf(host).meta.seq).toBe(writes);
  });
  fc.assert(law, { numRuns: 20 });
});
