/** A short run of each surface of `npm run fuzz`, and proof that the fuzzer notices faults. */
import { expect, test } from 'vitest';
import { hostIdOf } from '../../sim/machine/crypto.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import { openHost, pass, post } from '../fuzz/host.ts';
import { inputsOf, loadSurface, play, SURFACES, shrink } from '../fuzz/run.ts';
import { refused, type Surface } from '../fuzz/surface.ts';

const SEED = Number(process.env.SHOAL_TEST_SEED ?? 1);

test.each(SURFACES)('inputs of the surface %s are taken, or refused with one line', async (name) => {
  const surface = await loadSurface(name);
  const inputs = inputsOf(surface, SEED, 0, 100);
  const { taken, fault } = await play(surface, inputs);
  expect(fault).toBe(null);
  // Inputs that are all refused would never reach the code behind the parser.
  expect(taken).toBeGreaterThan(inputs.length / 10);
  expect(taken).toBeLessThan(inputs.length);
  expect(inputsOf(surface, SEED, 0, 20)).toEqual(inputs.slice(0, 20));
});

test('a fault that needs two inputs is shrunk to these', async () => {
  const planted: Surface = {
    round: 50,
    make: (_, index) => Uint8Array.of(index),
    open() {
      const seen = new Set<unknown>();
      return { give: ([byte]) => !seen.add(byte).has(7) || byte !== 31 || refused('two\nlines') };
    },
  };
  const inputs = inputsOf(planted, 1, 0);
  const { fault } = await play(planted, inputs);
  expect(fault).toContain('not a refusal of one line');
  expect(await shrink(planted, inputs, fault!)).toEqual([Uint8Array.of(7), Uint8Array.of(31)]);
});

test('a failed step is noticed, although the loop survives it', () => {
  const host = openHost();
  Object.assign(stateOf(host).gossip, { budgets: null });
  post(host, { kind: 'message', from: hostIdOf('h2'), message: { type: 'want', prints: [] } });
  expect(() => pass(host, 10)).toThrow('a step failed');
});
