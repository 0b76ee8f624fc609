/** A new host of an encrypted mesh gets no tasks before its first handshake (rule X10). */

import { expect, it } from 'vitest';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { encryptionInfo } from '../../../../protocol/views/queries/encryption.ts';
import { answerFreshness } from '../../../../protocol/views/queries/hosts.ts';
import { boot, cutPower, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { addHost, deploy, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, runningOn } from '../scenario.ts';
import { problemsOf, setEncryption, tunnelledMesh } from './tunnels.ts';

/** Makes an encrypted mesh of one host, which runs a service that wants a task on each host. */
function firstHost(...blockedPairs: string[]) {
  const tunnels = tunnelledMesh({ hosts: 1 });
  const { mesh, run, blocked } = tunnels;
  for (const pair of blockedPairs) blocked.add(pair);
  run(5_000);
  setEncryption(mesh, true);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('each', 1, { Mode: { Global: {} } }));
  run(5_000);
  return { ...tunnels, tasks: () => mesh.hosts.map((host) => runningOn(host).length) };
}

it('a host whose port is blocked gets no task, also after a reboot, until the port is open', () => {
  const { mesh, run, blocked, tasks } = firstHost('h1 h2');
  const late = addHost(mesh);
  const hasNone = () => expect(runningOn(late)).toEqual([]);
  run(30_000, hasNone);
  expect(listProblems(stateOf(hostOf(mesh, 1)))).toContainEqual(
    expect.objectContaining({
      kind: 'cut-off',
      text: expect.stringContaining('h2 gets no tasks'),
      cause: expect.stringContaining('UDP 7949'),
    }),
  );
  cutPower(late);
  boot(late);
  run(20_000, hasNone);
  blocked.clear();
  run(10_000);
  expect([tasks(), problemsOf(late)]).toEqual([[1, 1], []]);
});

it('a handshake between two new hosts does not count', () => {
  const { mesh, run, tasks } = firstHost('h1 h2', 'h1 h3');
  addHost(mesh);
  addHost(mesh);
  run(30_000);
  expect(tasks()).toEqual([1, 0, 0]);
});

it('a host that has made a handshake gets its tasks back after a reboot, without another one', () => {
  const { mesh, run, blocked, tasks } = firstHost();
  const late = addHost(mesh);
  run(10_000);
  blocked.add('h1 h2');
  cutPower(late);
  run(30_000);
  boot(late);
  run(20_000);
  expect(tasks()).toEqual([1, 1]);
});

it('the new host takes over when no other one is left', () => {
  const { mesh, run } = firstHost('h1 h2');
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  const late = addHost(mesh);
  run(10_000);
  cutPower(hostOf(mesh, 1));
  run(60_000);
  expect(runningOn(late)).toHaveLength(2);
});

it('turning encryption off gives the host its tasks', () => {
  const { mesh, run, tasks } = firstHost('h1 h2');
  addHost(mesh);
  run(10_000);
  setEncryption(mesh, false);
  run(10_000);
  expect(tasks()).toEqual([1, 1]);
});

it('a single host needs no WireGuard', () => {
  const { mesh, run, tasks } = firstHost();
  const host = hostOf(mesh, 1);
  host.net.wireGuard = null;
  killAgent(host);
  startAgent(host);
  run(30_000);
  expect([tasks(), problemsOf(host), answerFreshness(stateOf(host)).warnings]).toEqual([[1], [], []]);
  expect(encryptionInfo(stateOf(host)).traffic).toBe('encrypted');
});
