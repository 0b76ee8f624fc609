/**
 * Single cases of rule D20 that its law does not draw: what holds data back, and what the commands say
 * besides their first offer.
 */

import { expect, it } from 'vitest';
import type { PlacementInfo } from '../../../protocol/base/contract/why.ts';
import { fixText } from '../../../protocol/base/words/fixes.ts';
import { formatUtc } from '../../../protocol/base/words/volume-info.ts';
import { recoveriesOf } from '../../../protocol/model/volumes/recoveries.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { fixesText } from '../mesh/advice.ts';
import { ask } from './ask.ts';
import { from, newMesh, service } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play, pullPlug } from './mesh.ts';
import { commandsIn } from './paste.ts';

fakeMachine();

const volume = 'crm_db';

/** The backup is older than the copy that a move has left on `old`. */
async function moved() {
  const mesh = await newMesh(3);
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', [service('crm_db', 'v1', [volume])]);
  const old = mesh.homeOf(volume);
  const [home, free] = [...mesh.bed.machines.values()].filter((one) => one !== old) as [Machine, Machine];
  writeFiles(folderOf(old.docker, volume), { a: 'first' });
  await mesh.backUp('crm');
  await mesh.order('POST /volumes/:volume/move', { to: home.host.name }, { volume });
  async function lose(...machines: Machine[]): Promise<string> {
    for (const machine of machines) pullPlug(mesh.bed, machine);
    await play(mesh.bed, 60_000);
    const problem = listProblems(mesh.state()).find(({ kind }) => kind === 'waits-for-data');
    return `${problem?.done}; ${fixesText(problem)}`;
  }
  return { mesh, old, home, free, lose };
}

it('status, why and the volume name the same fix: waiting, and then the newest data with its time', async () => {
  const { mesh, old, home, lose } = await moved();
  expect(volumeInfo(mesh.state(), volume)).not.toHaveProperty('recoveries');
  const done = await lose(home);
  expect(done).toMatch(
    /wait for it, and lose nothing.* brings back the newest data of crm_db, and loses all writes since 2026-\S+ \S+ UTC/,
  );
  const { recoveries = [] } = volumeInfo(mesh.state(), volume);
  expect(recoveries).toMatchObject([{ kind: 'copy', host: old.host.id }, { kind: 'backup' }]);
  const [why] = await mesh.order<PlacementInfo[]>('GET /why/:target', undefined, { target: 'crm_db' });
  for (const text of [done, why!.fixes!.map(fixText).join()])
    expect(commandsIn(text)).toEqual(['shoal recover crm']);
  expect(done).toContain(formatUtc(recoveries[0]!.until!));
});

it('newer data on a host that is down is named, but not offered', async () => {
  const { old, home, lose } = await moved();
  const done = await lose(home, old);
  expect(commandsIn(done)).toEqual(['shoal recover crm']);
  expect(done).toMatch(new RegExp(`the copy on ${old.host.name} of .*, but ${old.host.name} is failed`));
});

it('newer data on a drained host, or on one that the constraints rule out, is not offered', async () => {
  const { mesh, old, home, free, lose } = await moved();
  const { name } = old.host;
  const Placement = { Constraints: [`node.hostname!=${name}`] };
  await mesh.deploy('crm', [service('crm_db', 'v1', [volume], { Placement })]);
  const done = await lose(home);
  expect(commandsIn(done)).toEqual(['shoal recover crm']);
  expect(await mesh.order('GET /stacks/:stack/recover', undefined, { stack: 'crm' })).toMatchObject({
    volumes: [{ source: 'backup', host: free.host.name }],
  });
  expect(done).toContain(`the constraints of its tasks rule out ${name}`);
  commandOk(mesh.bed.mesh, free.host, { command: 'setAvailability', host: name, availability: 'drain' });
  expect(await lose()).toContain(`${name} is drained`);
});

it.each([
  { route: 'POST /stacks/:stack/restore', body: { resume: true } },
  { route: 'POST /stacks/:stack/restore', body: { resume: true, dryRun: true } },
] as const)('a restore with $body names newer data, and still succeeds', async (order) => {
  const { mesh, old, home, free, lose } = await moved();
  await lose(home);
  const { end, said } = ask(free, { ...order, params: { stack: 'crm' } });
  await play(mesh.bed, 60_000, end);
  expect([end(), commandsIn(said.join())]).toEqual(['done', [`shoal volume use crm_db ${old.host.name}`]]);
});

it('a restore that replaces the data in use names no other data', async () => {
  const { mesh, free } = await moved();
  const body = { overwrite: true, dryRun: true };
  const { end, said } = ask(free, { route: 'POST /stacks/:stack/restore', params: { stack: 'crm' }, body });
  await play(mesh.bed, 60_000, end);
  expect([end(), said]).toEqual(['done', []]);
});

it('a restore over an old copy does not reject the data of the lost host', async () => {
  const { mesh, old, home, lose } = await moved();
  await lose(home);
  await mesh.order('POST /volumes/:volume/restore', { host: old.host.name, overwrite: true }, { volume });
  const onLostHost = recoveriesOf(mesh.state(), volume).find(({ host }) => host === home.host.id);
  expect(onLostHost).toMatchObject({ kind: 'copy', isRejected: false });
});
