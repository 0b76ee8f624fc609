import { expect, it } from 'vitest';
import { discountOwnStall } from '../../../../protocol/membership/verdict/news.ts';
import { isHeard } from '../../../../protocol/membership/verdict/verdict.ts';
import { peerOf } from '../../../../protocol/membership/verdict/view.ts';
import { stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

it("a host's silence is noticed even if the own main loop stalls again and again", () => {
  const mesh = readyMesh(3);
  const state = stateOf(hostOf(mesh, 1));
  const peer = peerOf(state, hostOf(mesh, 2).id);
  const stall = (ms: number): void => {
    discountOwnStall(state, state.now + ms);
    state.now += ms;
  };
  stall(25_000);
  expect(isHeard(state, peer)).toBe(true);
  for (let times = 0; times < 10; times++) stall(2_000);
  expect(isHeard(state, peer)).toBe(false);
});
