/** The file of `shoal backup` keeps invites revoked, and does not let backups end unnoticed (rule T6). */

import { hash } from 'node:crypto';
import { expect, it } from 'vitest';
import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import type { StateRestoreItem } from '../../../protocol/base/contract/restore.ts';
import { isNotRestored } from '../../../protocol/base/words/restore.ts';
import { isInviteRevoked } from '../../../protocol/control/invites/records.ts';
import { objectTypeNamed } from '../../../protocol/model/objects/index.ts';
import { nodeVersion } from '../../../protocol/views/swarm/nodes.ts';
import { lastInviteRotation } from '../../../protocol/views/swarm/rotation.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { fileOf, from, type Mesh, newMesh, successorOf } from './crm.ts';
import { fakeMachine } from './fakes/machine.ts';

fakeMachine();

const invite = (role: 'worker' | 'operator', id = 'a') => ({ id, role, rotation: 0, expiresAt: 4e12 });
const restore = (mesh: Mesh, file: object) => mesh.order<StateRestoreItem[]>('POST /restore', file);

async function withRevokedInvites(): Promise<Mesh> {
  const mesh = await newMesh(1);
  const version = nodeVersion(mesh.state(), mesh.state().identity.mesh);
  const give = commandOk.bind(null, mesh.bed.mesh, mesh.bed.mesh.hosts[0]!);
  give({ command: 'editCluster', labels: {}, rotated: ['worker'], version });
  give({ command: 'putObject', type: 'removed-invite', name: 'leaked', value: { expiresAt: 4e12 } });
  return mesh;
}

it('hosts that have kept only their keys revoke the same invites again, once', async () => {
  const old = await withRevokedInvites();
  const backup = await old.order<StateBackup>('GET /backup');
  const file = { format: 'shoal backup', version: 1, sha256: hash('sha256', JSON.stringify(backup)), backup };
  const fresh = await successorOf(old, 1);
  const plan = await restore(fresh, { ...file, dryRun: true });
  expect(plan.map(({ detail }) => detail).join()).toContain('all worker invites made so far are revoked');
  expect(lastInviteRotation(fresh.state(), 'worker')).toBe(0);
  await restore(fresh, file);
  const invites = [invite('worker'), invite('operator', 'leaked'), invite('operator')];
  expect(invites.map((one) => isInviteRevoked(fresh.state(), one))).toEqual([true, true, false]);
  const rotation = lastInviteRotation(fresh.state(), 'worker');
  await restore(fresh, { ...file, overwrite: true });
  expect(lastInviteRotation(fresh.state(), 'worker')).toBe(rotation);
});

it('another mesh keeps its invites', async () => {
  const old = await withRevokedInvites();
  const fresh = await successorOf(old, 1);
  await restore(fresh, await fileOf(old));
  expect(isInviteRevoked(fresh.state(), invite('worker'))).toBe(false);
});

it('the restore is incomplete until the mesh has scheduled backups again', async () => {
  const old = await newMesh(1);
  const settings = { schedule: '0 * * * *', keep: { last: 3, daily: 7 }, exclude: ['cache'] };
  await old.order('POST /backups', { repository: from, ...settings, beforeRelease: true });
  const file = await fileOf(old);
  expect(JSON.stringify(file)).not.toContain(from.password);
  // A host of 0.8 stores every object of a type that it knows, and would have settings without a password.
  expect(file.backup.objects?.map(({ type }) => objectTypeNamed(type))).toEqual([undefined]);
  const fresh = await successorOf(old, 1);
  const missing = async () => (await restore(fresh, file)).filter(isNotRestored).map(({ detail }) => detail);
  expect(await missing()).toEqual([
    expect.stringContaining(
      `shoal backups set ${from.to} --schedule '0 * * * *' --keep 'last 3, daily 7' --exclude cache --before-release`,
    ),
  ]);
  await fresh.order('POST /backups', { repository: { ...from, to: 's3:s3.test/other' } });
  expect(await missing()).toEqual([]);
});
