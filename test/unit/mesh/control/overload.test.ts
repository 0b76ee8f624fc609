/** When a problem names the load, and when its first fix is more replicas (rule U20). */

import { expect, it, vi } from 'vitest';
import { routesInLabel } from '../../../../protocol/model/services/routes.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { domainProblems, listProblems } from '../../../../protocol/views/problems/index.ts';
import { running, sicken } from '../../../../sim/engine/engine.ts';
import { commandOk, runFor, runUntilTrue, stateOf } from '../../../../sim/mesh/mesh.ts';
import { MINUTE, SHORT_WAITS, visitedMesh, web } from '../autoscaled.ts';
import { service } from '../releases.ts';

vi.mock('../../../../protocol/views/problems/requests-fail.ts', async (original) => ({
  ...(await original<object>()),
  failingRequestsProblem: () => ({ kind: 'requests-fail', cause: 'they hang' }),
}));

it.each([
  ['at its maximum', 'max=2', 0, true],
  ['without room', 'max=4', 550, false],
])('a service %s that stays above its target is too busy', (_, setting, cpuMille, offersScale) => {
  const { mesh, deploy, others, visit } = visitedMesh(1, { tunables: SHORT_WAITS });
  const host = mesh.hosts[0]!;
  others.set(host, { cpuMille });
  deploy(web(2, setting, 'web:slow-1'));
  visit(1.5);
  runFor(mesh, 8 * MINUTE);
  sicken(host.engine, running(host.engine)[0]!.name);
  const found = () => listProblems(stateOf(host)).find(({ kind }) => kind !== 'cannot-grow');
  runUntilTrue(mesh, MINUTE, () => found() !== undefined);
  expect(found()?.cause).toContain('too busy');
  expect(found()?.fixes?.[0]?.command === 'shoal scale web=4').toBe(offersScale);
});

it('the failure of a domain is blamed on the load only if all services that answer there are busy', () => {
  const { mesh, deploy, visit } = visitedMesh(1, { tunables: SHORT_WAITS });
  const host = mesh.hosts[0]!;
  deploy(web(2, 'max=2'), service('api:1'));
  visit(1.5);
  runFor(mesh, 3 * MINUTE);
  commandOk(mesh, host, { command: 'expose', service: 'web', routes: routesInLabel('http://a.test:80') });
  commandOk(mesh, host, { command: 'expose', service: 'api', routes: routesInLabel('http://a.test:80/api') });
  runFor(mesh, MINUTE);
  const domain = domainsOf(stateOf(host))[0]!;
  const causeWith = (redirect: string | null) => {
    const routes = domain.routes.map((one) => (one.service.name === 'api' ? { ...one, redirect } : one));
    return domainProblems(stateOf(host), { ...domain, routes })[0]?.cause;
  };
  expect(causeWith(null)).toBe('they hang');
  expect(causeWith('b.test')).toBe('the replicas of web are too busy; they hang');
});
