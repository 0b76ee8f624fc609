/** The mesh requests the front page of each domain until it works (rule E24). */
import { expect, it } from 'vitest';
import { domainVisitFault } from '../../../protocol/network/domains/visits.ts';
import { runFor } from '../../../sim/mesh/mesh.ts';
import { deploying, spec, usersMesh } from './users.ts';

it('finds that an application rejects its domain after ten minutes without an answer', () => {
  const { mesh, tell, state } = usersMesh(1);
  function faultAfter(fault: string | null | undefined, minutes: number) {
    mesh.world.outside.acts['front-page'] = () => ({ ok: true, result: [{ name: 'a.test', fault }] });
    runFor(mesh, minutes * 60_000);
    return domainVisitFault(state(), 'a.test');
  }
  tell(deploying('www', [spec('www_web', {}, { Labels: { 'shoal.host': 'a.test' } })]));
  expect(faultAfter(undefined, 10)).toBeNull();
  expect(faultAfter('status 400', 6)).toBe('status 400');
  expect(faultAfter(null, 1)).toBeNull();
});
