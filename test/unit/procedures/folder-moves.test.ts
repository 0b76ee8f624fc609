/** Which folders move, and which tasks go with them (rule M12). */
import { rmSync, writeFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { BindMountLedger } from '../../../agent/drivers/engine/bind-mount-ledger.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { READS_FOLDERS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { newMesh, service } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { FOLDER } from './shop.ts';

fakeMachine();

async function withFolder(...others: ServiceSpec[]) {
  const mesh = await newMesh(2);
  await mesh.deploy('crm', [service('crm_app', 'v1', [FOLDER]), ...others]);
  const source = mesh.homeOf(FOLDER);
  const target = [...mesh.bed.machines.values()].find((one) => one !== source)!;
  const move = () => mesh.order('POST /volumes/:volume/move', { to: target.host.name }, { volume: FOLDER });
  return { source, target, move };
}

it('a move takes a folder, its reader and the volume of that reader along', async () => {
  const labels = { [READS_FOLDERS_LABEL]: JSON.stringify([FOLDER]) };
  const { move, source, target } = await withFolder(
    service('crm_web', 'v1', [`${FOLDER}:ro`, 'crm_cache'], {}, labels),
  );
  for (const a of [FOLDER, 'crm_cache']) writeFiles(folderOf(source.docker, a), { a });
  await move();
  expect(runningOn(target.docker)).toHaveLength(2);
  for (const a of [FOLDER, 'crm_cache']) expect(readFiles(folderOf(target.docker, a))).toEqual({ a });
});

it.each<[string, ServiceSpec[]]>([
  ['overlaps /project/data/db', [service('crm_db', 'v1', [`${FOLDER}/db`])]],
  ['overlaps /project,', [{ ...service('crm_logs', 'v1', ['/project']), Mode: { Global: {} } }]],
  ['is a single file', []],
])('stops nothing for a folder that %s', async (why, others) => {
  const { source, move } = await withFolder(...others);
  if (others.length === 0) {
    rmSync(folderOf(source.docker, FOLDER), { recursive: true });
    writeFileSync(folderOf(source.docker, FOLDER), 'rows');
  }
  const before = runningOn(source.docker);
  await expect(move()).rejects.toThrow(why);
  expect(runningOn(source.docker)).toEqual(before);
});

it.each(['source', 'target'] as const)(
  'stops nothing if the agent of the %s cannot see the folder',
  async (side) => {
    const { move, ...hosts } = await withFolder();
    const folders = { book: new BindMountLedger(undefined), find: vi.fn(), isOnHost: async () => false };
    Object.assign(hosts[side].member.engine, { folders });
    const before = runningOn(hosts.source.docker);
    await expect(move()).rejects.toThrow('does not mount it');
    expect(runningOn(hosts.source.docker)).toEqual(before);
  },
);
