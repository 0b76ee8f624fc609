/**
 * A first deploy never puts data that one task needs on different hosts, whichever service comes first
 * (rule D4).
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { volumeHome } from '../../protocol/model/volumes/home.ts';
import { bind, deploying, spec, usersMesh, volume } from '../unit/mesh/users.ts';
import { draw } from './projects.ts';

const MOUNTS = [volume('shop_a'), volume('shop_b'), volume('shop_c'), bind('/srv/data')];
const stacks = fc.array(fc.subarray(MOUNTS, { minLength: 1, maxLength: 2 }), { minLength: 4, maxLength: 5 });

it.each([1, 2, 3, 4, 5, 6, 7, 8])('the data of each task begins on one host, with seed %i', async (seed) => {
  const { state, tell } = usersMesh();
  const stack = await draw(stacks, seed);
  const services = stack.map((Mounts, at) => spec(`shop_s${at}`, { Mounts }));
  expect(tell(deploying('shop', services))).toBe('');
  for (const mounts of stack) {
    const homes = new Set(mounts.map(({ Source }) => volumeHome(state(), Source)));
    expect([...homes]).toEqual([expect.any(String)]);
  }
});

it.each([1, 2, 3])('a volume begins where its other user has a folder already, on host %i', (index) => {
  const { state, tell } = usersMesh();
  const host = state(index).self;
  const services = [
    spec('shop_first', { Mounts: [volume('shop_a')] }),
    spec('shop_second', { Mounts: [volume('shop_a'), bind('/srv/data')] }),
  ];
  const volumes = { found: { shop_a: [], '/srv/data': [host] }, silent: [] };
  expect(tell(deploying('shop', services, { volumes }))).toBe('');
  expect([volumeHome(state(), 'shop_a'), volumeHome(state(), '/srv/data')]).toEqual([host, host]);
});
