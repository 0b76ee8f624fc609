/**
 * A service that works keeps its old addresses while another service fails the deploy, and that makes no
 * ordinary change worse (rule C91).
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { PROXY_OPTIONS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { specToBackUp } from '../../../../protocol/views/backups/version.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { infoOf } from '../releases.ts';
import {
  at,
  begin,
  behind,
  deployFile,
  openPorts,
  order,
  PAUSES,
  routeAt,
  service,
  servicesIn,
  start,
} from './stack.ts';

const api = (published?: number, image = 'one-80') => service(`api:${image}`, published);
const web = (version: string) => service(`web:${version}-80`, 9000, PAUSES);

function afterFailure(): Mesh {
  const mesh = start(api(8080), web('one'));
  expect(deployFile(mesh, [api(8081), web('bad')])).toBe(false);
  return mesh;
}

function restoreBackup(mesh: Mesh): void {
  const services = servicesIn(mesh).map((one) => specToBackUp(stateOf(mesh.hosts[0]!), one) ?? one.spec);
  order(mesh, { command: 'deploy', stack: null, exact: true, services });
  runFor(mesh, 5_000);
}

it.each<[string, ServiceSpec[], boolean]>([
  ['the whole file', [api(8081), web('fix')], true],
  ['only the failed service', [web('fix')], false],
])('the old port is listed as kept, until a deploy of %s has worked', (_, fix, prune) => {
  const mesh = afterFailure();
  expect(behind(mesh, 8080)).toEqual(['api:one-80']);
  expect(infoOf(mesh, 's_api')?.kept).toEqual([{ kind: 'port', name: '8080/tcp' }]);
  expect(deployFile(mesh, fix, { prune })).toBe(true);
  expect(openPorts(mesh)).toEqual([8081, 9000]);
});

it('the old port stays if a deploy with a new service that crashes is repeated', () => {
  const mesh = start(api(8080));
  for (const _ of [1, 2]) expect(deployFile(mesh, [api(8081), service('worker:bad')])).toBe(false);
  expect(behind(mesh, 8080)).toEqual(['api:one-80']);
  expect(deployFile(mesh, [api(8081)])).toBe(true);
  expect(openPorts(mesh)).toEqual([8081]);
});

it('a restore after two failed deploys returns the old port, and closes the new ones', () => {
  const mesh = afterFailure();
  deployFile(mesh, [api(8082), web('bad2')]);
  expect(behind(mesh, 8080)).toEqual(['api:one-80']);
  restoreBackup(mesh);
  expect([openPorts(mesh), behind(mesh, 8080)]).toEqual([[8080, 9000], ['api:one-80']]);
});

it('a restore returns the old domain with its own options', () => {
  const named = (name: string, option: string) => {
    const Labels = { ...at(name).Labels, [PROXY_OPTIONS_LABEL]: `${option}=${name}` };
    return service('api:one-80', undefined, { Labels });
  };
  const mesh = start(named('a.test', 'sticky'), web('one'));
  deployFile(mesh, [named('b.test', 'compress'), web('bad')]);
  restoreBackup(mesh);
  expect([routeAt(mesh, 'a.test')?.options, routeAt(mesh, 'b.test')]).toEqual([['sticky'], undefined]);
  expect(servicesIn(mesh)[0]?.spec.Labels?.[PROXY_OPTIONS_LABEL]).toBe('sticky=a.test');
});

it('a backup has only the new port once the deploy has worked, although nobody has watched it', () => {
  const mesh = start(api(8080), web('one'));
  begin(mesh, [api(8081), web('two')]);
  runFor(mesh, 40_000);
  restoreBackup(mesh);
  expect(openPorts(mesh)).toEqual([8081, 9000]);
});

it('after a rollback of the stack nothing is kept', () => {
  const mesh = afterFailure();
  order(mesh, { command: 'rollbackStack', stack: 's' });
  runFor(mesh, 1_000);
  expect([openPorts(mesh), servicesIn(mesh).flatMap(({ deferred }) => deferred ?? [])]).toEqual([
    [8080, 9000],
    [],
  ]);
});

it('a command that closes a kept port after its return closes it at once', () => {
  const mesh = afterFailure();
  for (const published of [8080, 8082]) {
    const { id, version, spec } = servicesIn(mesh).find(({ name }) => name === 's_api')!;
    const services = [{ ...spec, EndpointSpec: api(published).EndpointSpec! }];
    order(mesh, { command: 'deploy', stack: null, services, edit: { id, version, isRollback: false } });
  }
  runFor(mesh, 1_000);
  expect(openPorts(mesh)).toEqual([8082, 9000]);
});

it('a port that only a failed release has opened is not kept', () => {
  const mesh = start(service('db:good-5432'), web('one'));
  deployFile(mesh, [service('db:bad-5432', 5432), web('one')]);
  begin(mesh, [service('db:good-5432'), web('bad')]);
  runFor(mesh, 30_000);
  expect(behind(mesh, 5432)).toEqual([]);
});

it('new containers are not exposed at a port that their file has closed', () => {
  const mesh = start(api(8080), web('one'));
  const eachLook = () => expect(behind(mesh, 8080)).not.toContain('api:two-80');
  deployFile(mesh, [api(undefined, 'two-80'), web('bad')], { eachLook });
});

it('a backup after an undo has only the old port', () => {
  const mesh = start(api(8080), service('web:one-80', 9000));
  expect(deployFile(mesh, [api(8081), service('web:bad-80', 9000)])).toBe(false);
  restoreBackup(mesh);
  expect([openPorts(mesh), behind(mesh, 8080), behind(mesh, 9000)]).toEqual([
    [8080, 9000],
    ['api:one-80'],
    ['web:one-80'],
  ]);
});
