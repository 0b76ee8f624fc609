/** The old volume of a failed switch keeps its safeguards (rule D20). */

import { expect, it } from 'vitest';
import { allVolumesWantingStandby, volumeSetOf } from '../../protocol/auction/standby/sets.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL } from '../../protocol/base/formats/labels.ts';
import { standbyLabels } from '../../protocol/base/formats/standby.ts';
import { backupContents } from '../../protocol/views/backups/contents.ts';
import { backupPlans } from '../../protocol/views/backups/plans.ts';
import { type Mesh, stateOf } from '../../sim/mesh/mesh.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { order, RETURNS } from '../unit/mesh/whole/stack.ts';
import { db, deploy, homeOf, image, mountedIn, said } from './switches.ts';

const STANDBY = { copies: 1, isFenced: true, maxPauseMs: 20_000 };

function guarded(tag: string, volume: string, more: Partial<ServiceSpec> = {}): ServiceSpec {
  const backup = [{ volume, to: '/mnt/backups', schedule: '0 3 * * *', password: 'pw' }];
  const standby = standbyLabels({ [volume]: STANDBY });
  return db(tag, volume, { ...more, Labels: { ...standby, [BACKUP_LABEL]: JSON.stringify(backup) } });
}

function switched(tag: string, more: Partial<ServiceSpec> = {}): Mesh {
  const mesh = releaseMesh(3, { image });
  const file = { kind: 'secret', name: 'pw', bytes: Uint8Array.of(97), isFolder: false } as const;
  order(mesh, { command: 'setFile', file, stack: null });
  deploy(mesh, [guarded('good', 'old', more)]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  deploy(mesh, [guarded(tag, 'new', more)]);
  return mesh;
}

function safeguards(mesh: Mesh) {
  const state = stateOf(mesh.hosts[0]!);
  const saved = backupPlans(state).flatMap((plan) => backupContents(state, plan).volumes);
  return { backups: saved.map(({ name }) => name), standbys: allVolumesWantingStandby(state) };
}

const onlyOf = (volume: string) => ({ backups: [volume], standbys: [volume] });

it('the old volume is backed up during a failed switch, and has its standby again after a rollback', () => {
  const mesh = switched('crashes');
  expect(safeguards(mesh).backups).toContain('old');
  said(mesh, { command: 'rollback', service: 's_db' });
  expect(safeguards(mesh)).toEqual(onlyOf('old'));
  expect(volumeSetOf(stateOf(mesh.hosts[0]!), 'old').settings).toMatchObject(STANDBY);
});

it('an automatic rollback returns the safeguards, and later changes keep them with the mount', () => {
  const mesh = switched('crashes', RETURNS);
  expect(safeguards(mesh)).toEqual(onlyOf('old'));
  said(mesh, { command: 'stop', names: ['s_db'] });
  said(mesh, { command: 'start', names: ['s_db'] });
  expect(safeguards(mesh)).toEqual(onlyOf('old'));
  said(mesh, { command: 'update', service: 's_db', change: { image: 'db:other' } });
  expect([mountedIn(mesh), safeguards(mesh)]).toEqual([['old'], onlyOf('old')]);
  said(mesh, { command: 'stop', names: ['s_db'] });
  deploy(mesh, [guarded('mended', 'new', RETURNS)]);
  expect([mountedIn(mesh), safeguards(mesh)]).toEqual([['new'], onlyOf('new')]);
});

it('the old file keeps the safeguards after an automatic rollback', () => {
  const mesh = switched('crashes', RETURNS);
  deploy(mesh, [guarded('good', 'old', RETURNS)]);
  expect(safeguards(mesh)).toEqual(onlyOf('old'));
});

it('a switch that works ends the safeguards of the old volume', () => {
  expect(safeguards(switched('mended'))).toEqual(onlyOf('new'));
});
