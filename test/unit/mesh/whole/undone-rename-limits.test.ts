/** The return of a renamed service is as careful as any other rollback (rule C94). */

import { expect, it } from 'vitest';
import { fileUses } from '../../../../protocol/model/files/uses.ts';
import { newestFileVersion } from '../../../../protocol/model/objects/files/versions.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { db, homeOf, image, mountedIn } from '../../../laws/switches.ts';
import { releaseMesh } from '../releases.ts';
import { content, secret } from '../users.ts';
import { begin, deployFile, MIGRATED, namesIn, order, planIn, service, servicesIn } from './stack.ts';

const store = (tag: string, source = 'data', more = {}) => db(tag, source, { Name: 's_store', ...more });

it.each([
  ['is down', 60_000, undefined],
  ['reboots into crashes', 60_000, true],
  ['reboots into crashes', 900_000, undefined],
])('the writes of a successor count if its host %s after %i ms of work', (fault, workedMs, isEarly) => {
  let isBroken = false;
  const mesh = releaseMesh(3, { image: (name) => image(isBroken ? 'crashes' : name) });
  deployFile(mesh, [db('good', 'old')]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  begin(mesh, [store('next', 'new')]);
  runFor(mesh, workedMs);
  const home = homeOf(mesh, 'new');
  cutPower(home);
  isBroken = true;
  if (fault !== 'is down') boot(home);
  runFor(mesh, 100_000);
  const { isDue, asks, loses } = planIn(mesh);
  expect([isDue, asks, loses]).toEqual([isEarly, ['s_db'], expect.stringContaining('new')]);
});

it.each([
  ['2', undefined],
  ['bad', true],
])('after migration %s, the command rolls back only if no service needs its result', (tag, isDue) => {
  const mesh = releaseMesh(2, { image });
  deployFile(mesh, [service('migrate:1'), service('web:1', undefined, MIGRATED), db('good', 'data')]);
  deployFile(mesh, [service(`migrate:${tag}`), service('web:2', undefined, MIGRATED), store('crashes')]);
  runFor(mesh, 30_000);
  expect(planIn(mesh).returns.map((one) => one.service)).toEqual(['s_web', 's_db']);
  expect(planIn(mesh).isDue).toBe(isDue);
});

it('the old service returns with the present value of an external secret', () => {
  const mesh = releaseMesh(2, { image });
  const old = db('good', 'data');
  Object.assign(old.TaskTemplate.ContainerSpec, secret('key'));
  order(mesh, { command: 'setFile', file: content('key', 'revoked'), stack: null });
  deployFile(mesh, [old]);
  deployFile(mesh, [store('crashes')]);
  order(mesh, { command: 'setFile', file: content('key', 'present'), stack: null });
  runFor(mesh, 5_000);
  const present = newestFileVersion(stateOf(mesh.hosts[0]!).table, 'secret', 'key');
  order(mesh, { command: 'rollbackStack', stack: 's' });
  expect(namesIn(mesh)).toEqual(['s_db']);
  expect(fileUses(servicesIn(mesh)[0]!.spec).map(({ id }) => id)).toEqual([present?.id]);
});

it('a database in an anonymous volume does not return, since it would start empty', () => {
  const mesh = releaseMesh(2, { image });
  const old = service('db:good');
  old.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Target: '/var/lib/mysql' }];
  deployFile(mesh, [old]);
  deployFile(mesh, [store('crashes')]);
  expect(namesIn(mesh)).toEqual(['s_store']);
  expect(planIn(mesh).returns).toEqual([]);
});

it.each(['data', '/srv/data'])('the old service waits for a successor that is slow to leave %s', (source) => {
  const mesh = releaseMesh(2, { image: (name) => ({ ...image(name), stopMs: 8_000 }) });
  deployFile(mesh, [db('good', source)]);
  begin(mesh, [store('next', source)]);
  runFor(mesh, 30_000);
  order(mesh, { command: 'rollbackStack', stack: 's', force: true });
  for (let looks = 0; looks < 100; looks++) {
    runFor(mesh, 300);
    expect(mountedIn(mesh).length).toBeLessThan(2);
  }
  expect([namesIn(mesh), mountedIn(mesh)]).toEqual([['s_db'], [source]]);
});
