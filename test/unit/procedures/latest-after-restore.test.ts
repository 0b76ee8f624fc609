/** No restore leaves `latest` at data that it has given up, or at a half-restored stack (rules G12, D36). */

import { describe, expect, it } from 'vitest';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { setAsideVolumes } from '../../../protocol/model/volumes/aside.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { boot, startAgent } from '../../../sim/machine/host.ts';
import { ask, type Order } from './ask.ts';
import { crm, from, type Mesh, newMesh, service, successorOf, withCrm } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { kill, type Machine, play, pullPlug } from './mesh.ts';

fakeMachine();

const OVERWRITE = { route: 'POST /stacks/:stack/restore', params: { stack: 'crm' } } as const;
const hostOf = ({ bed }: Mesh): Machine => [...bed.machines.values()][0]!;
const countBackups = ({ bed }: Mesh): number =>
  bed.repository.snapshots!.filter(({ hostname, tags }) => hostname === 'crm' && tags.includes('manifest'))
    .length;

describe('a new mesh, if the old one was lost right after it had gone back', () => {
  /** The damaged release has a volume of its own. */
  async function goneBack(volume?: string) {
    const mesh = await withCrm();
    const atMs = mesh.state().wall - 5_000;
    if (!volume) await mesh.deploy('crm', [...crm('v2'), service('crm_new', 'v2', ['crm_new'])]);
    mesh.write('damaged');
    await mesh.backUp(MESH_BACKUP_NAME);
    const damagedAt = mesh.state().wall - 5_000;
    const order = volume
      ? ({ route: 'POST /volumes/:volume/restore', params: { volume } } as const)
      : OVERWRITE;
    const asked = ask(hostOf(mesh), { ...order, body: { overwrite: true, atMs } });
    await play(mesh.bed, 60_000, asked.end);
    expect([asked.end(), countBackups(mesh)]).toEqual(['done', 2]);
    return { mesh, damagedAt };
  }

  async function lostAfter(mesh: Mesh, order: Order): Promise<Mesh> {
    const before = countBackups(mesh);
    const asked = ask(hostOf(mesh), { ...order, query: { confirm: 'all' } });
    await play(mesh.bed, 60_000, asked.end);
    expect([asked.end(), countBackups(mesh)]).toEqual(['done', before]);
    return successorOf(mesh, 1);
  }

  it.each(['stack', 'mesh'])('gets the data and the release that were in use (%s)', async (what) => {
    const fresh = await successorOf((await goneBack()).mesh, 1);
    const { notes } = await (what === 'mesh' ? fresh.restoreAll() : fresh.restore('crm', { from }));
    expect([fresh.read(), fresh.running()]).toEqual([
      ['first', 'first'],
      ['crm_app v1', 'crm_db v1'],
    ]);
    expect(notes.join()).toContain('a newer backup is skipped');
  });

  it('gets the newest data of the volumes that have not gone back', async () => {
    const fresh = await successorOf((await goneBack('crm_db')).mesh, 1);
    await fresh.restoreAll();
    expect(fresh.read()).toEqual(['first', 'damaged']);
  });

  it('still gets the newest backup by its time', async () => {
    const { mesh, damagedAt } = await goneBack();
    const fresh = await successorOf(mesh, 1);
    await fresh.restore('crm', { from, atMs: damagedAt });
    expect(fresh.read()).toEqual(['damaged', 'damaged']);
  });

  it('skips the backup that a revert has gone back past', async () => {
    const mesh = await withCrm();
    await mesh.order('POST /volumes/:volume/restore', { overwrite: true }, { volume: 'crm_db' });
    mesh.write('second');
    await mesh.backUp(MESH_BACKUP_NAME);
    const volume = setAsideVolumes(mesh.state())[0]!.name;
    const fresh = await lostAfter(mesh, { route: 'POST /volumes/:volume/revert', params: { volume } });
    await fresh.restore('crm', { from });
    expect(fresh.read()).toEqual(['first', 'second']);
  });

  it('skips the backup that the undo of a failover has gone back past', async () => {
    const mesh = await newMesh(3);
    const { bed } = mesh;
    const standby = standbyLabels({ crm_db: { copies: 1, everyMs: 5_000 } });
    const folder = (of: Mesh): string => folderOf(of.homeOf('crm_db').docker, 'crm_db');
    await mesh.order('POST /backups', { repository: from });
    await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db'], {}, standby)]);
    writeFiles(folder(mesh), { a: 'first' });
    await mesh.backUp(MESH_BACKUP_NAME);
    const primary = mesh.homeOf('crm_db');
    pullPlug(bed, primary);
    await play(bed, 60_000);
    await mesh.order('POST /failovers/:stack', {}, OVERWRITE.params);
    writeFiles(folder(mesh), { a: 'given up' });
    await mesh.backUp(MESH_BACKUP_NAME);
    boot(primary.host);
    await play(bed, 30_000);
    const undo = { ...OVERWRITE, route: 'POST /failovers/:stack', body: { action: 'undo' } } as const;
    const fresh = await lostAfter(mesh, undo);
    await fresh.restore('crm', { from });
    expect(readFiles(folder(fresh))).toEqual({ a: 'first' });
  });

  it('but a revert in the old mesh makes the newest backup count again', async () => {
    const { mesh } = await goneBack('crm_db');
    mesh.bed.repository.isReadOnly = true;
    await play(mesh.bed, 10_000);
    const volume = setAsideVolumes(mesh.state())[0]!.name;
    await mesh.order('POST /volumes/:volume/revert', undefined, { volume });
    await mesh.restore('crm', { overwrite: true });
    expect(mesh.read()).toEqual(['damaged', 'damaged']);
  });
});

describe('the schedule', () => {
  async function everyMinute(): Promise<Mesh> {
    const mesh = await withCrm();
    await mesh.order('POST /backups', { repository: from, schedule: '* * * * *' });
    return mesh;
  }

  async function brokenOff(step: number): Promise<Mesh> {
    const mesh = await everyMinute();
    const [{ bed }, machine] = [mesh, hostOf(mesh)];
    const atMs = mesh.state().wall;
    mesh.write('second');
    let steps = 0;
    bed.onStep = (_, name) =>
      void (
        /^command (useVolume|volumeRestored)|^restore|rename/.test(name) &&
        ++steps === step &&
        kill(bed, machine)
      );
    await play(bed, 60_000, ask(machine, { ...OVERWRITE, body: { overwrite: true, atMs } }).end);
    expect(machine.life.isDead).toBe(true);
    startAgent(machine.host);
    await play(bed, 240_000);
    return mesh;
  }

  it.each([1, 2, 3, 4, 5, 6, 7, 8])('saves no stack whose restore broke off in step %i', async (step) => {
    const mesh = await brokenOff(step);
    const late = listProblems(mesh.state()).filter(({ kind }) => kind === 'backup-late');
    await mesh.restore('crm', { overwrite: true });
    expect(mesh.read()).toEqual(['first', 'first']);
    expect(JSON.stringify(late)).toContain('shoal start stack:crm');
  });

  it('saves a stack that is only stopped, also after a restore', async () => {
    const mesh = await everyMinute();
    await mesh.restore('crm', { overwrite: true });
    for (const isRestored of [false, true]) {
      await (isRestored
        ? mesh.restore('crm', { overwrite: true })
        : mesh.order('POST /stop', { names: ['stack:crm'] }));
      const before = countBackups(mesh);
      await play(mesh.bed, 70_000);
      expect([mesh.running(), countBackups(mesh) > before]).toEqual([[], true]);
    }
  });

  it('leaves a half-restored stack to a request, and goes on once a person has started it', async () => {
    const mesh = await brokenOff(5);
    const before = countBackups(mesh);
    await mesh.backUp('crm');
    await play(mesh.bed, 70_000);
    expect(countBackups(mesh)).toBe(before + 1);
    for (const route of ['POST /start', 'POST /stop'] as const)
      await mesh.order(route, { names: ['stack:crm'] });
    const started = countBackups(mesh);
    await play(mesh.bed, 70_000);
    expect(countBackups(mesh)).toBeGreaterThan(started);
  });
});
