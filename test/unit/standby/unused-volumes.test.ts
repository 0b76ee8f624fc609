/** What operators are told about volumes and copies that no task uses. */

import { expect, it } from 'vitest';
import { planFailover } from '../../../protocol/control/commands/volumes/failover.ts';
import { volumeHostFault } from '../../../protocol/control/commands/volumes/volumes.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import { commandOk, deploy, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { release } from '../mesh/releases.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

it('a copy keeps its date when the volume moves on or is restored', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), withStandbys('db', ['data'], null));
  runFor(mesh, 5_000);
  const first = mesh.hosts.find(({ engine }) => engine.volumes.has('data'))!;
  const [second, third] = mesh.hosts.filter((host) => host !== first) as [Host, Host];
  const dateAfterMove = (from: Host, to: Host) => {
    to.engine.volumes.set('data', from.engine.volumes.get('data')!);
    commandOk(mesh, from, { command: 'moveVolumes', moved: ['data'], host: to.id });
    runFor(mesh, 10_000);
    return volumeInfo(stateOf(to), 'data').copies.find(({ hostId }) => hostId === first.id)?.unusedSince;
  };
  const date = dateAfterMove(first, second);
  expect(date).toBeDefined();
  expect(dateAfterMove(second, third)).toBe(date);
  const dates = () => volumeInfo(stateOf(third), 'data').copies.map(({ unusedSince }) => unusedSince);
  const before = dates();
  commandOk(mesh, third, {
    command: 'useVolume',
    volume: 'data',
    host: third.id,
    isThere: true,
    confirm: 'all',
  });
  expect(dates()).toEqual(before);
});

it('a failover says that tasks wait only for the volumes that they use', () => {
  const mesh = readyMesh(2);
  const [standbyHost, primary] = mesh.hosts as [Host, Host];
  const db = withStandbys('shop_db', ['data'], { copies: 1, everyMs: 2_000 });
  commandOk(mesh, standbyHost, { command: 'setAvailability', host: 'h1', availability: 'pause' });
  for (const replicas of [2, 1]) {
    release(
      mesh,
      standbyHost,
      [db, withStandbys('shop_cache', ['cache'], null, { replicas })],
      undefined,
      'shop',
    );
    commandOk(mesh, standbyHost, { command: 'setAvailability', host: 'h1', availability: 'active' });
    runFor(mesh, 10_000);
  }
  cutPower(primary);
  runFor(mesh, 15_000);
  expect(JSON.stringify(planFailover(stateOf(standbyHost), 'shop'))).toContain(
    'that use cache go on waiting',
  );
});

it('the choice of a copy has a fault if the constraints rule its host out', () => {
  const mesh = readyMesh(2);
  const db = withStandbys('db', ['data'], null);
  db.TaskTemplate.Placement = { Constraints: ['node.hostname==h1'] };
  deploy(mesh, hostOf(mesh, 1), db);
  const notes = mesh.hosts.map(({ id }) => volumeHostFault(stateOf(hostOf(mesh, 1)), 'data', id));
  expect(notes).toEqual([null, expect.stringContaining('cannot start on h2')]);
});
