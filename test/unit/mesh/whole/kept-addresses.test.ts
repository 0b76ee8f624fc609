/** An address that a deploy keeps opens nothing new, spoils no backup, and can be closed (rules C91, G13). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { domainRuleType } from '../../../../protocol/model/objects/types/access.ts';
import { specToBackUp } from '../../../../protocol/views/backups/version.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import {
  at,
  begin,
  behind,
  behindDomain,
  deployFile,
  on,
  openPorts,
  order,
  overlayMesh,
  PAUSES,
  reaches,
  routeAt,
  service,
  servicesIn,
  start,
} from './stack.ts';

const api = (published?: number, image = 'one-80', more = {}) => service(`api:${image}`, published, more);
const web = (version: string, more = {}) => service(`web:${version}-80`, 9000, more);
const NO_TASKS = { Mode: { Replicated: { Replicas: 0 } } };

function restoreBackup(mesh: Mesh): void {
  const services = servicesIn(mesh).map((one) => specToBackUp(stateOf(mesh.hosts[0]!), one) ?? one.spec);
  order(mesh, { command: 'deploy', stack: null, exact: true, services });
  runFor(mesh, 5_000);
}

/** The rule `staff` is attached to private.test. */
function startWithRule(...specs: ServiceSpec[]): Mesh {
  const mesh = overlayMesh();
  const users = [{ name: 'ann', hash: `$2a$10$${'a'.repeat(53)}` }];
  const value = { allow: [], users, ask: null, headers: [] };
  order(mesh, { command: 'putObject', type: 'access-rule', name: 'staff', value });
  const attachment = { rule: 'staff', except: [] };
  order(mesh, { command: 'putObject', type: domainRuleType.type, name: 'private.test', value: attachment });
  deployFile(mesh, specs);
  return mesh;
}

it.each([
  ['has no tasks', service('other:two', undefined, NO_TASKS)],
  ['is a job', service('migrate:two')],
])('a port closes beside a changed service that %s', (_, other) => {
  const mesh = start(api(8080));
  expect(deployFile(mesh, [api(), other])).toBe(true);
  expect(openPorts(mesh)).toEqual([]);
});

it('a deploy that works closes the kept port, also if it only scales the failed service to 0', () => {
  const mesh = start(api(8080));
  deployFile(mesh, [api(8081), service('worker:bad', undefined, PAUSES)]);
  expect(deployFile(mesh, [api(8081), service('worker:bad', undefined, NO_TASKS)])).toBe(true);
  expect(openPorts(mesh)).toEqual([8081]);
});

it('a service that only goes on failing holds no further port open', () => {
  const mesh = start(api(8080), web('one'));
  deployFile(mesh, [api(8081), web('one'), service('worker:bad', undefined, PAUSES)]);
  begin(mesh, [api(8082), service('web:one-80', 9001), service('worker:bad', undefined, PAUSES)]);
  runFor(mesh, 1_000);
  expect(openPorts(mesh)).toEqual([8080, 8082, 9001]);
});

it.each([
  ['has moved it', 8081],
  ['has closed it', undefined],
])('later containers are not exposed at a kept port, if the failed deploy %s', (_, published) => {
  const mesh = start(api(8080, 'one-80', on('old')), web('one', on('old')));
  deployFile(mesh, [api(published, 'one-80', on('new')), web('bad', { ...on('old'), ...PAUSES })]);
  deployFile(mesh, [api(undefined, 'two-80', on('new'))], { prune: false });
  expect([behind(mesh, 8080), reaches(mesh, 'web:one', 'api:two')]).toEqual([[], true]);
});

it('a command that closes a container port closes its kept address too', () => {
  const mesh = start(api(8080), web('one'));
  deployFile(mesh, [api(8081), web('bad', PAUSES)]);
  const { id, version, spec } = servicesIn(mesh).find(({ name }) => name === 's_api')!;
  const services = [{ ...spec, EndpointSpec: { Ports: [] } }];
  order(mesh, { command: 'deploy', stack: null, services, edit: { id, version, isRollback: false } });
  runFor(mesh, 1_000);
  expect(openPorts(mesh)).toEqual([9000]);
});

it.each([
  ['its name', at('private.test')],
  ['its label', at('b.test', 'staff')],
])('a kept public name does not open new containers that are private by %s', (_, privately) => {
  const mesh = startWithRule(api(undefined, 'one-80', at('a.test')), web('one'));
  const isOpen = () => !routeAt(mesh, 'a.test')?.lock && behindDomain(mesh, 'a.test').includes('api:two-80');
  deployFile(mesh, [api(undefined, 'two-80', privately), web('bad', PAUSES)]);
  runFor(mesh, 20_000);
  expect(isOpen()).toBe(false);
  restoreBackup(mesh);
  expect(isOpen()).toBe(false);
});

it.each([
  ['its name', at('private.test')],
  ['its label', at('a.test', 'staff')],
])('a backup can be restored while a site that was private by %s has a port', (_, privately) => {
  const mesh = startWithRule(api(undefined, 'one-80', privately), web('one'));
  begin(mesh, [api(8080, 'one-80', { Labels: { 'shoal.access': 'public' } }), web('two')]);
  runFor(mesh, 40_000);
  restoreBackup(mesh);
  expect(behind(mesh, 8080)).toEqual(['api:one-80']);
});

it('a restored domain that names no port leads to the same container port', () => {
  const withPorts = (...targets: number[]) => {
    const Ports = targets.map((TargetPort) => ({ TargetPort, PublishedPort: 8000 + TargetPort }));
    return api(undefined, 'one-80', { Labels: { [DOMAINS_LABEL]: 'a.test' }, EndpointSpec: { Ports } });
  };
  const mesh = start(withPorts(80, 90), web('one'));
  deployFile(mesh, [withPorts(80), web('bad', PAUSES)]);
  restoreBackup(mesh);
  expect(behindDomain(mesh, 'a.test')).toEqual(['api:one-80']);
});
