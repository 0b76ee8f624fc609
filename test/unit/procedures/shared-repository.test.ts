/** A restore does not guess in a repository that several meshes or stacks write (rules G9, D37). */

import { expect, it } from 'vitest';
import type { ResticSnapshot } from '../../../agent/data/backups/layout.ts';
import { findVolumeBackup } from '../../../agent/data/restore/find.ts';
import { withoutRivals } from '../../../agent/data/restore/rivals.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { CRM, from, type Mesh, newMesh, service, successorOf } from './crm.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { asOfAnotherMesh, play } from './mesh.ts';

fakeMachine();

const OWN = [{ to: from.to, schedule: '0 3 * * *', password: 'pw', credentials: 'keys' }];
const app = (stack: string, volumes: string[]) =>
  withSpecLabels(service(`${stack}_app`, 'v1', volumes), { [BACKUP_LABEL]: JSON.stringify(OWN) });

async function withOwnBackups(): Promise<Mesh> {
  const mesh = await newMesh(1);
  for (const [name, text] of Object.entries({ pw: from.password, keys: from.credentials }))
    await mesh.order('POST /files', { kind: 'secret', name, content: btoa(text), stack: null });
  await mesh.deploy('crm', [app('crm', CRM)]);
  return mesh;
}

/** Makes one backup with each word as its data. Those that begin with `copy` are of another mesh. */
async function backUp(mesh: Mesh, ...words: string[]): Promise<void> {
  for (const word of words) {
    const { length = 0 } = mesh.bed.repository.snapshots ?? [];
    mesh.write(word);
    await mesh.backUp('crm');
    if (!word.startsWith('copy')) continue;
    const copied = JSON.stringify(asOfAnotherMesh(mesh.bed)!.slice(length)).replaceAll('another', 'copy');
    mesh.bed.repository.snapshots!.splice(length, Number.POSITIVE_INFINITY, ...JSON.parse(copied));
  }
}

const timesIn = (refusal: unknown): number[] =>
  [...String(refusal).matchAll(/--at (\S+Z)/g)].map(([, time]) => Date.parse(time!));

it('a mesh does not take the newer backup of a copy for its own', async () => {
  const mesh = await withOwnBackups();
  await backUp(mesh, 'real', 'copy');
  mesh.write('damage');
  const [own, other] = timesIn(await mesh.restore('crm', { overwrite: true }).catch(String));
  const ofVolume = mesh.order('POST /volumes/:volume/restore', { overwrite: true }, { volume: 'crm_db' });
  await expect(ofVolume).rejects.toThrow('two meshes');
  expect(mesh.read()).toEqual(['damage', 'damage']);
  // Drills and `shoal recover` cannot name a time.
  const { life, member } = mesh.homeOf('crm_db');
  let unasked = 0;
  enter(life, async () => {
    unasked = (await findVolumeBackup(member as never, 'crm_db', {}, new AbortController().signal)).manifest
      .at;
  });
  await play(mesh.bed, 5_000);
  expect(Math.abs(unasked - own!)).toBeLessThan(5_000);
  await mesh.restore('crm', { overwrite: true, atMs: own });
  expect(mesh.read()).toEqual(['real', 'real']);
  await mesh.restore('crm', { overwrite: true, atMs: other });
  expect(mesh.read()).toEqual(['copy', 'copy']);
});

it.each<[string, (mesh: Mesh, choice: object) => Promise<unknown>]>([
  ['the stack', (mesh, choice) => mesh.restore('crm', { from, ...choice })],
  ['everything', (mesh, choice) => mesh.restoreAll(choice)],
])('new hosts restore %s from meshes that ran side by side only at a named time', async (_, restore) => {
  const old = await withOwnBackups();
  await backUp(old, 'first', 'copy 1', 'real', 'copy 2');
  const fresh = await successorOf(old, 1);
  const [atMs] = timesIn(await restore(fresh, {}).catch(String));
  await restore(fresh, { atMs });
  expect(fresh.read()).toEqual(['real', 'real']);
});

it.each(['real', 'copy', 'new'])(
  'on the mesh %s, an offered time chooses its mesh in a shared second',
  (self) => {
    const DAY = 86_400_000;
    const backup = (mesh: string, at: number, takes: number) =>
      ({ mesh, at, dataAt: at + takes }) as ResticSnapshot;
    const all = [
      backup('real', DAY, 0),
      backup('copy', 2 * DAY, 3_000),
      backup('real', 3 * DAY, 100),
      backup('copy', 3 * DAY + 1, 100),
      ...(self === 'copy' ? [backup('real', 3 * DAY + 2, 100)] : []),
    ];
    let refusal: unknown;
    try {
      withoutRivals(all, self, { asks: true });
    } catch (error) {
      refusal = error;
    }
    const chosen = timesIn(refusal).map(
      (atMs) => withoutRivals(all, self, { atMs, asks: true }).at(-1)!.mesh,
    );
    expect(chosen).toEqual(self === 'copy' ? ['copy', 'real'] : ['real', 'copy']);
  },
);

it('new hosts get the backup of a successor unasked', async () => {
  const old = await withOwnBackups();
  await backUp(old, 'first', 'copy');
  const fresh = await successorOf(old, 1);
  await fresh.restore('crm', { from });
  expect(fresh.read()).toEqual(['copy', 'copy']);
});

it('a repository of stacks brings none back that was gone at its last backup', async () => {
  const old = await withOwnBackups();
  for (const stack of ['gone', 'rare']) {
    await old.deploy(stack, [app(stack, [`${stack}_data`])]);
    await old.backUp(stack);
  }
  await old.order('DELETE /stacks/:stack', undefined, { stack: 'gone' });
  await backUp(old, 'first');
  const fresh = await successorOf(old, 1);
  const { notes } = await fresh.restoreAll();
  expect(fresh.running()).toEqual(['crm_app v1', 'rare_app v1']);
  expect(notes.join()).toContain(`\`shoal restore gone --from ${from.to}\``);
  await fresh.restore('gone', { from });
  expect(fresh.running()).toContain('gone_app v1');
});
