/** A mesh without a setting for encryption, as after an upgrade, and what `status` says of it (rule X11). */

import { expect, it } from 'vitest';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { encryptionInfo } from '../../../../protocol/views/queries/encryption.ts';
import { answerFreshness } from '../../../../protocol/views/queries/hosts.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { commandOk, type Mesh, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf } from '../scenario.ts';
import { peerAt, problemsOf, setEncryption, tunnelledMesh } from './tunnels.ts';

const first = (mesh: Mesh) => stateOf(hostOf(mesh, 1));
const restart = (host: Host): void => {
  killAgent(host);
  startAgent(host);
};

it('names a blocked pair with both fixes, and passes the status of a stack', () => {
  const { mesh, blocked, run } = tunnelledMesh({ hosts: 3 });
  blocked.add('h1 h3');
  run(5_000);
  commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: 'shop', services: [serviceSpec('web', 3)] });
  run(5_000);
  expect(problemsOf(hostOf(mesh, 1))).toEqual([]);
  run(20_000);
  const { troubles, risks } = overallStatus(first(mesh));
  expect(problemsOf(hostOf(mesh, 1))).toEqual(['unencrypted h1', 'unencrypted h3']);
  expect(troubles.find(({ subject }) => subject.name === 'h1')).toMatchObject({
    cause: expect.stringMatching(/h1 .* h3/),
    fixes: [{ does: expect.stringContaining('UDP 7949') }, { command: 'shoal network encrypt off' }],
  });
  expect(JSON.stringify(risks)).not.toContain('encrypt');
  expect(overallStatus(first(mesh), 'shop')).toMatchObject({ isWell: true, tasks: { running: 3 } });
  expect(answerFreshness(first(mesh)).warnings).toEqual([]);
  expect(encryptionInfo(first(mesh))).toMatchObject({ isOn: false, traffic: 'plain', isPending: true });
});

it('names only the host that lacks WireGuard, with the command that installs it', () => {
  const { mesh, run } = tunnelledMesh({ hosts: 3 }, ['h2']);
  run(30_000);
  expect(overallStatus(first(mesh)).troubles).toMatchObject([
    {
      kind: 'unencrypted',
      subject: { name: 'h2' },
      fixes: [{ does: expect.stringMatching(/apt install .*wireguard-tools/) }, {}],
    },
  ]);
});

it('says nothing until the last host is upgraded', () => {
  const { mesh, run } = tunnelledMesh({ hosts: 2, older: ['h2'] }, ['h1']);
  run(30_000);
  expect(problemsOf(hostOf(mesh, 1))).not.toContain('unencrypted h1');
});

it.each(['h1', 'h2'])('changes no setting while %s runs the previous release (rule K6)', (name) => {
  const { mesh, run } = tunnelledMesh({ hosts: 2, older: [name] });
  run(30_000);
  expect(encryptionInfo(first(mesh)).isOn).toBe(false);
});

it('keeps an operator\'s "off", which ends the problem and the handshakes', () => {
  const { mesh, blocked, run } = tunnelledMesh({ hosts: 2 });
  blocked.add('h1 h2');
  run(30_000);
  setEncryption(mesh, false);
  run(1_000);
  blocked.clear();
  run(30_000);
  expect([encryptionInfo(first(mesh)).traffic, problemsOf(hostOf(mesh, 1))]).toEqual(['plain', []]);
  expect(peerAt(hostOf(mesh, 1), hostOf(mesh, 2))).not.toHaveProperty('encryption');
});

it('waits for a host that is down, whose port may be blocked', () => {
  const { mesh, blocked, run } = tunnelledMesh({ hosts: 3 });
  blocked.add('h1 h2');
  run(10_000);
  cutPower(hostOf(mesh, 3));
  run(20_000);
  blocked.clear();
  run(20_000);
  expect([encryptionInfo(first(mesh)).isOn, problemsOf(hostOf(mesh, 1))]).toEqual([
    false,
    ['host-failed h3'],
  ]);
  boot(hostOf(mesh, 3));
  run(20_000);
  expect(encryptionInfo(first(mesh)).traffic).toBe('encrypted');
});

it('leaves a single host without WireGuard alone, since it would refuse every further host', () => {
  const { mesh, run } = tunnelledMesh({ hosts: 1 }, ['h1']);
  run(40_000);
  restart(hostOf(mesh, 1));
  run(40_000);
  expect([encryptionInfo(first(mesh)).isOn, problemsOf(hostOf(mesh, 1))]).toEqual([false, []]);
});

it('switches a single host, but not one that may have lost the setting with its store', () => {
  const { mesh, run } = tunnelledMesh({ hosts: 1 });
  run(40_000);
  expect([encryptionInfo(first(mesh)).isOn, problemsOf(hostOf(mesh, 1))]).toEqual([false, []]);
  restart(hostOf(mesh, 1));
  run(40_000);
  expect([encryptionInfo(first(mesh)).isOn, problemsOf(hostOf(mesh, 1))]).toEqual([true, []]);
});

it('leaves a mesh alone in which only one host has the overlay network', () => {
  const { mesh, run } = tunnelledMesh({ hosts: 2 }, ['h1']);
  run(5_000);
  Object.assign(hostOf(mesh, 2).config, { network: null });
  for (const host of mesh.hosts) restart(host);
  run(40_000);
  expect([encryptionInfo(first(mesh)).isOn, problemsOf(hostOf(mesh, 1))]).toEqual([false, []]);
});
