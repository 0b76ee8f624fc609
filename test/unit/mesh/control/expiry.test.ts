/**
 * `deploy --expires` removes a forgotten stack with the volumes that it has created, and nothing else
 * (rule A9).
 */

import { expect, it } from 'vitest';
import type { Command } from '../../../../protocol/base/input.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { listVolumes } from '../../../../protocol/views/queries/volumes.ts';
import { renew } from '../../../../sim/faults/upgrade.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { ofKind } from '../findings.ts';
import { infoOf } from '../releases.ts';
import { hostOf } from '../scenario.ts';
import { addTooOldHost } from '../too-old.ts';
import { bind, CI, deploying, PRIVILEGED, spec, usersMesh, volume } from '../users.ts';

const DAY = 86_400_000;
const WEEK = { expiresMs: 7 * DAY };
const db = (...Mounts: object[]) => spec('pr-1_db', { Mounts: [volume('pr-1_data'), ...Mounts] });
const preview = (more = {}, services = [db()]): Command => deploying('pr-1', services, more);

function withPreview(first = preview(WEEK), hosts = 3) {
  const world = usersMesh(hosts);
  const { mesh, state } = world;
  const deleted = new Set<string>();
  mesh.world.outside.acts['expiry'] = (_, names: string[]) => {
    for (const name of names) deleted.add(name);
    return { ok: true };
  };
  expect(world.tell(first)).toBe('');
  return {
    ...world,
    /** Sets all clocks ahead, and lets the hosts act. */
    pass(days: number, hosts = mesh.hosts) {
      for (const host of hosts) host.clockOffsetMs += days * DAY;
      runFor(mesh, 90_000);
    },
    fate: () => [world.held('pr-1_db') ? 'stays' : 'removed', ...[...deleted].sort()].join(' '),
    isAnnounced: () => listProblems(state()).some(({ kind }) => kind === 'stack-expires'),
  };
}

it('is announced a day before, and then deletes only what the stack has created', () => {
  const { tell, pass, fate, isAnnounced, state } = withPreview(preview(WEEK), 1);
  tell(deploying('seed', [spec('seed_db', { Mounts: [volume('pr-1_adopted'), volume('pr-1_outer')] })]));
  tell({ command: 'removeStack', stack: 'seed' });
  const nfs = volume('pr-1_nfs', {
    VolumeOptions: { DriverConfig: { Options: { type: 'nfs', device: ':/a' } } },
  });
  const all = db(
    volume('pr-1_later'),
    volume('pr-1_taken'),
    volume('pr-1_adopted'),
    volume('pr-1_outer'),
    nfs,
    bind('/srv/a'),
  );
  expect(tell(preview({}, [{ ...all, Labels: { 'shoal.external': 'pr-1_outer' } }]))).toBe('');
  tell(deploying('other', [spec('other_db', { Mounts: [volume('pr-1_taken')] })]));
  pass(5);
  tell({ command: 'removeStack', stack: 'other' });
  expect([fate(), isAnnounced()]).toEqual(['stays', false]);
  pass(1);
  expect([fate(), isAnnounced()]).toEqual(['stays', true]);
  expect(listVolumes(state())).toHaveLength(7);
  pass(1);
  expect(fate()).toBe('removed pr-1_data pr-1_later');
});

it('waits while a member is too old', () => {
  const { mesh, pass, fate } = withPreview();
  const old = addTooOldHost(mesh);
  pass(7);
  pass(2);
  expect(fate()).toBe('stays');
  renew(old);
  pass(0);
  pass(2);
  expect(fate()).toBe('removed pr-1_data');
});

it('each deploy renews the time, with or without the flag', () => {
  const { mesh, tell, pass, fate } = withPreview();
  for (const more of [WEEK, {}]) {
    pass(6.5);
    const before = Date.parse(infoOf(mesh, 'pr-1_db')!.expiresAt!);
    expect(tell(preview(more), CI)).toBe('');
    expect(Date.parse(infoOf(mesh, 'pr-1_db')!.expiresAt!) - before).toBeGreaterThan(6 * DAY);
  }
  pass(2);
  expect(fate()).toBe('stays');
});

it.each<[string, Command[]]>([
  ['never', [preview({ expiresMs: null })]],
  [
    'the restore of a volume',
    [{ command: 'useVolume', volume: 'pr-1_data', host: 'h1', isThere: true, confirm: 'all' }],
  ],
  ['a restore or clone', [preview({ exact: true })]],
  ['a new stack of that name', [{ command: 'removeStack', stack: 'pr-1' }, preview()]],
])('%s drops the expiry', (_, steps) => {
  const { tell, pass, fate } = withPreview();
  for (const what of steps) expect(tell(what)).toBe('');
  for (const days of [7, 2]) pass(days);
  expect(fate()).toBe('stays');
});

it('the volumes of a removed stack expire too, and a new deploy takes them up', () => {
  const { tell, pass, fate } = withPreview();
  const remove: Command = { command: 'removeStack', stack: 'pr-1' };
  expect([tell(remove, CI), tell(preview(WEEK), CI), tell(remove, CI)]).toEqual(['', '', '']);
  for (const days of [6, 1.1]) pass(days);
  expect(fate()).toBe('removed pr-1_data');
});

it('is refused for a stack that exists without it, and for volumes that exist', () => {
  const { mesh, tell } = withPreview(preview());
  expect(tell(preview(WEEK))).toMatch(ofKind('expiry-settings', 'pr-1', 'without --expires'));
  tell({ command: 'removeStack', stack: 'pr-1' });
  expect(tell(preview(WEEK))).toContain('the volume pr-1_data already exists');
  tell(deploying(null, [spec('pr-4_db')]));
  expect(tell(deploying('pr-4', [spec('pr-4_db')], WEEK))).toMatch(
    ofKind('expiry-settings', 'pr-4', 'without --expires'),
  );
  const second = (volumes: object) =>
    deploying('pr-2', [spec('pr-2_db', { Mounts: [volume('pr-2_data')] })], { ...WEEK, volumes });
  const { id } = hostOf(mesh, 2);
  expect(tell(second({ found: { 'pr-2_data': [id] }, silent: [] }))).toContain('already exists');
  expect(tell(second({ found: { 'pr-2_data': [] }, silent: [id] }))).toContain('try again');
});

it('a deployer cannot shorten the life of a stack that it may not remove', () => {
  const { tried } = withPreview(preview(WEEK, [db(), spec('pr-1_vpn', PRIVILEGED)]));
  expect([tried(preview()), tried(preview({ expiresMs: 1 }))]).toEqual([
    '',
    expect.stringContaining('may not remove pr-1_vpn'),
  ]);
});

it('gives a whole day of notice after all hosts were off', () => {
  const { pass, fate } = withPreview();
  pass(30);
  pass(0.9);
  expect(fate()).toBe('stays');
  pass(0.1);
  expect(fate()).toBe('removed pr-1_data');
});

it('waits while an operator host is missing', () => {
  const { mesh, pass, fate } = withPreview();
  cutPower(hostOf(mesh, 3));
  for (const days of [7, 2]) pass(days);
  expect(fate()).toBe('stays');
  boot(hostOf(mesh, 3));
  pass(0);
  expect(fate()).toBe('removed pr-1_data');
});

it.each([1, 2, 3])('does not go by the clock of h%i alone', (index) => {
  const { mesh, pass, held } = withPreview();
  for (const days of [300, 2]) pass(days, [hostOf(mesh, index)]);
  expect([1, 2, 3].map((at) => held('pr-1_db', at)?.name)).toEqual(['pr-1_db', 'pr-1_db', 'pr-1_db']);
});
