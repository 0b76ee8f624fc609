/** A standby that is older than a restore brings the replaced data back, and a failover says so. */

import { expect, it } from 'vitest';
import { planFailover } from '../../../protocol/control/commands/volumes/failover.ts';
import { cutPower } from '../../../sim/machine/host.ts';
import { commandOk, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { release } from '../mesh/releases.ts';
import { readyMesh } from '../mesh/scenario.ts';
import { problemsAt } from './story.ts';

it.each([
  [1_000, true],
  [70_000, false],
])('loses the primary %i ms after a restore, and warns in the question and the incident: %s', (ms, warns) => {
  const mesh = readyMesh(3);
  release(
    mesh,
    mesh.hosts[0]!,
    [withStandbys('m_db', ['data'], { copies: 1, everyMs: 60_000 })],
    undefined,
    'm',
  );
  runFor(mesh, 20_000);
  const primary = mesh.hosts.find(({ engine }) => engine.volumes.has('data'))!;
  const standbyHost = mesh.hosts.find(({ engine }) => engine.standbys.has('data'))!;
  commandOk(mesh, primary, { command: 'volumeAside', volume: 'data-aside-20260301-140500', of: 'data' });
  runFor(mesh, ms);
  cutPower(primary);
  runFor(mesh, 10_000);
  const text = (warns ? expect : expect.not).stringContaining('the data that the restore of');
  expect(planFailover(stateOf(standbyHost), 'm')).toMatchObject({ plan: { cost: text } });
  commandOk(mesh, standbyHost, { command: 'takeOver', volume: 'data', host: standbyHost.name });
  expect(problemsAt(standbyHost, 'taken-over')).toMatchObject([{ cause: text }]);
});
