/**
 * A database stays on its data through mistakes in the file, and the ways back say what they cost (rules D19,
 * D20).
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { planUndoFailover } from '../../../protocol/control/commands/volumes/after-failover.ts';
import { lostHomeAdvice, removedHostDataNotes } from '../../../protocol/model/volumes/advice.ts';
import { setAsideVolumes } from '../../../protocol/model/volumes/aside.ts';
import { planRecovery } from '../../../protocol/views/backups/recovery.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { running } from '../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../sim/machine/host.ts';
import { command, commandOk, type Mesh, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { withFindings } from '../../../sim/workload/search.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { ofKind, told } from '../mesh/findings.ts';
import { readyMesh } from '../mesh/scenario.ts';

const volume = (Source?: string, Target = '/var/lib/mysql') => ({
  Type: 'volume',
  Target,
  ...(Source && { Source }),
});
const db = (name: string, Mounts: object[], more = {}): ServiceSpec =>
  serviceSpec(name, 1, { TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts, ...more } } });
const WEB = serviceSpec('web', 1);

function placed(spec: ServiceSpec, constraint: string): ServiceSpec {
  spec.TaskTemplate.Placement = { Constraints: [`node.hostname${constraint}`] };
  return spec;
}

/** Returns the refusal, or `ok`. */
function deployed(mesh: Mesh, services: ServiceSpec[], prune = false): string {
  const host = mesh.hosts[0]!;
  const asked = command(
    mesh,
    host,
    withFindings(mesh, host, { command: 'deploy', stack: 'desk', services, prune }),
  );
  runFor(mesh, 15_000);
  const result = asked.result!;
  return result.ok ? 'ok' : told(result);
}

it.each([true, false])('refuses a service that is renamed together with its volume, prune: %s', (prune) => {
  const mesh = readyMesh(1);
  deployed(mesh, [WEB, db('db', [volume('data')])]);
  expect(deployed(mesh, [WEB, db('maria', [volume('new')])], prune)).toMatch(
    ofKind('other-folder', 'new', '`name: data`', '`shoal service rm db`'),
  );
  expect(deployed(mesh, [WEB, db('maria', [volume('data')]), db('second', [volume('new')])], prune)).toBe(
    'ok',
  );
});

it('refuses a database that loses its mount, and only asks if its data folder moves too', () => {
  const mesh = readyMesh(1);
  deployed(mesh, [db('db', [volume('data'), volume('logs', '/logs')])]);
  const moved = [volume('data', '/var/lib/mariadb')];
  for (const mounts of [[], [volume()], moved])
    expect(deployed(mesh, [db('db', mounts)])).toMatch(ofKind('other-folder', 'data', '/var/lib/mysql'));
  expect(deployed(mesh, [db('db', moved, { Args: ['--datadir=/var/lib/mariadb'] })])).toMatch(
    ofKind('lost-mount', 'data'),
  );
});

it('accepts another spelling of the path, and a helper that gives up the mount of the database', () => {
  const mesh = readyMesh(1);
  deployed(mesh, [db('db', [volume('data')]), db('dump', [volume('data')])]);
  const services = [db('db', [volume('data')]), db('dump', [])];
  commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'desk', services, confirm: 'all' });
  expect(deployed(mesh, [db('db', [volume('data', '/var/lib/mysql/')])])).toBe('ok');
  expect(deployed(mesh, [db('db', [])])).toContain('no longer mounted');
});

it('advises nothing for a volume of a removed host that no service has', () => {
  const mesh = readyMesh(1);
  deployed(mesh, [WEB, db('db', [volume('data')])]);
  deployed(mesh, [WEB], true);
  const state = stateOf(mesh.hosts[0]!);
  expect(removedHostDataNotes(state, state.self)).toEqual([
    'the data of data stays on h1: no service uses it',
  ]);
});

it('leaves an anonymous database for a named volume at its path on another host', () => {
  const mesh = readyMesh(2);
  mesh.hosts[0]!.engine.volumes.set('data', 0);
  deployed(mesh, [placed(db('db', [volume()]), '==h2')]);
  expect(deployed(mesh, [db('db', [volume('data')])])).toBe('ok');
  expect(mesh.hosts.map(({ engine }) => running(engine).length)).toEqual([1, 0]);
});

function failedOverAlone() {
  const mesh = readyMesh(3);
  const [primary, standbyHost] = mesh.hosts as [Host, Host];
  const web = placed(withStandbys('web', ['uploads'], null), '==h3');
  for (const constraint of ['==h1', '!=h3'])
    deployed(mesh, [web, placed(withStandbys('db', ['data'], { copies: 1, everyMs: 2_000 }), constraint)]);
  cutPower(primary);
  runFor(mesh, 20_000);
  commandOk(mesh, standbyHost, { command: 'takeOver', volume: 'data', host: 'h2' });
  // Without `copies`, no new standby follows.
  const services = [web, placed(withStandbys('db', ['data'], null), '!=h3')];
  runFor(mesh, 10_000);
  commandOk(mesh, standbyHost, { command: 'deploy', stack: 'desk', services, confirm: 'all' });
  boot(primary);
  runFor(mesh, 30_000);
  return { mesh, primary, standbyHost, aside: setAsideVolumes(stateOf(primary))[0]!.name };
}

it('asks before an undo or a revert with the volumes that do not go back', () => {
  const { primary, aside } = failedOverAlone();
  const warning = expect.stringContaining('the data in uploads does not go back');
  expect(planUndoFailover(stateOf(primary), 'desk')).toMatchObject({ plan: { cost: warning } });
  expect(volumeInfo(stateOf(primary), aside)).toMatchObject({ revert: { warnings: [warning] } });
});

it('advises set-aside data rather than an empty start, and that command works', () => {
  const { mesh, primary, standbyHost, aside } = failedOverAlone();
  cutPower(standbyHost);
  runFor(mesh, 20_000);
  commandOk(mesh, primary, { command: 'removeHost', host: 'h2', force: false });
  expect(lostHomeAdvice(stateOf(primary), 'data', standbyHost.id)).toContain('`shoal recover desk`');
  expect(planRecovery(stateOf(primary), 'desk').groups).toMatchObject([[{ aside }]]);
  commandOk(mesh, primary, { command: 'revertVolume', volume: aside, confirm: 'all' });
  runFor(mesh, 30_000);
  expect(running(primary.engine)).toHaveLength(1);
});
