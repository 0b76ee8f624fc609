/** The mesh requests the front page of each domain until it works (rule E24). */
import { expect, it } from 'vitest';
import { WATCH_REQUESTS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { domainVisitFault } from '../../../protocol/network/domains/visits.ts';
import { pagesWithPorts } from '../../../protocol/views/queries/front-pages.ts';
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

it.each([
  [80, {}, ['http://localhost/']],
  [5432, {}, []],
  [80, { 'shoal.host': 'a.test' }, ['https://a.test/']],
  [80, { [WATCH_REQUESTS_LABEL]: 'false' }, []],
])('a service that publishes port %i, with the labels %j, has the pages %j', (TargetPort, Labels, urls) => {
  const { mesh, tell, state } = usersMesh(1);
  const EndpointSpec = { Ports: [{ TargetPort, PublishedPort: 8088 }] };
  expect(tell(deploying('www', [spec('www_web', {}, { Labels, EndpointSpec })]))).toBe('');
  runFor(mesh, 20_000);
  expect(pagesWithPorts(state(), 'stack:www')).toMatchObject(urls.map((url) => ({ url })));
});
