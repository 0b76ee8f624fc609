import { expect, it } from 'vitest';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  deploy,
  heal,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';

it('services that a removed host has deployed stay, and reach hosts that join later', () => {
  const mesh = readyMesh(3);
  const gone = hostOf(mesh, 3);
  deploy(mesh, gone, serviceSpec('web', 2));
  atRest(mesh, 5_000);
  cutPower(gone);
  runUntilTrue(mesh, 20_000, () => hostState(stateOf(hostOf(mesh, 1)), gone.id) === 'failed');
  commandOk(mesh, hostOf(mesh, 1), { command: 'removeHost', host: 'h3' });
  const joiner = addHost(mesh);
  runUntilTrue(mesh, 15_000, () => stateOf(joiner).services.size === 1);
  atRest(mesh, 15_000);
  for (const host of [hostOf(mesh, 1), hostOf(mesh, 2), joiner]) {
    expect(stateOf(host).membership.peers.has(gone.id)).toBe(false);
  }
});

it('a host that was removed while cut off stops its tasks and leaves when it returns', () => {
  const mesh = readyMesh(3);
  const gone = hostOf(mesh, 3);
  deploy(mesh, gone, serviceSpec('web', 3));
  atRest(mesh, 5_000);
  expect(runningOn(gone)).toHaveLength(1);
  split(mesh, [gone], [hostOf(mesh, 1), hostOf(mesh, 2)]);
  runUntilTrue(mesh, 20_000, () => hostState(stateOf(hostOf(mesh, 1)), gone.id) === 'failed');
  commandOk(mesh, hostOf(mesh, 1), { command: 'removeHost', host: 'h3' });
  runFor(mesh, 20_000);
  heal(mesh);
  runUntilTrue(mesh, 20_000, () => gone.agent === null);
  expect(mesh.hosts.map((host) => runningOn(host).length).toSorted()).toEqual([0, 1, 2]);
});

it('a late answer to a probe does not bring back a removed host', () => {
  const mesh = readyMesh(3);
  const gone = hostOf(mesh, 3);
  const { peers } = stateOf(hostOf(mesh, 1)).membership;
  cutPower(gone);
  runUntilTrue(mesh, 20_000, () => peers.get(gone.id)?.state === 'failed');
  runUntilTrue(mesh, 20_000, () => peers.get(gone.id)?.hostProbe?.probing === true);
  commandOk(mesh, hostOf(mesh, 1), { command: 'removeHost', host: 'h3' });
  runFor(mesh, 20_000);
  expect(peers.has(gone.id)).toBe(false);
});
