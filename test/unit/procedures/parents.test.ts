/** A folder that its parent keeps from other accounts stays so on another host (rule D6). */
import { chmodSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { from, newMesh, service } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import type { Machine } from './mesh.ts';

fakeMachine();

const volume = '/sites/ann/shop/data';
const MODES = { '/sites': 0o755, '/sites/ann': 0o750, '/sites/ann/shop': 0o711 };

const modesOn = ({ docker }: Machine) =>
  Object.fromEntries(Object.keys(MODES).map((path) => [path, statSync(folderOf(docker, path)).mode & 0o777]));

async function withFolder() {
  const mesh = await newMesh(2);
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [service('crm_db', 'v1', [volume])]);
  const source = mesh.homeOf(volume);
  const target = [...mesh.bed.machines.values()].find((one) => one !== source)!;
  writeFiles(folderOf(source.docker, volume), { rows: 'one' });
  for (const [path, mode] of Object.entries(MODES)) chmodSync(folderOf(source.docker, path), mode);
  rmSync(folderOf(target.docker, '/sites'), { recursive: true, force: true });
  return { mesh, target };
}

it("a move gives new parents the modes of the source's", async () => {
  const { mesh, target } = await withFolder();
  await mesh.order('POST /volumes/:volume/move', { to: target.host.name }, { volume });
  expect(modesOn(target)).toEqual(MODES);
});

it('so does a restore, which leaves an existing parent as it is', async () => {
  const { mesh, target } = await withFolder();
  await mesh.backUp('crm');
  mkdirSync(folderOf(target.docker, '/sites'), { recursive: true });
  chmodSync(folderOf(target.docker, '/sites'), 0o700);
  await mesh.order('POST /volumes/:volume/restore', { host: target.host.name, overwrite: true }, { volume });
  expect(modesOn(target)).toEqual({ ...MODES, '/sites': 0o700 });
});
