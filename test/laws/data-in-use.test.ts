/**
 * Commands go by the mounts of the version that runs, and none switches a service away from its data without
 * saying so first (rule D20).
 */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { stackDefinition } from '../../agent/data/backups/definition.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import { checkVolumeMove } from '../../protocol/control/commands/volumes/move.ts';
import { volumeSources } from '../../protocol/model/volumes/of-slot.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import { command, type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { withFindings } from '../../sim/workload/search.ts';
import { ofKind, told } from '../unit/mesh/findings.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { containersOf, MIGRATED, order, RETURNS, service, servicesIn } from '../unit/mesh/whole/stack.ts';
import { draw, SEEDS } from './projects.ts';

function image(name: string) {
  if (name.startsWith('migrate')) return { exitMs: 1_000, exitCode: Number(name.includes('bad')) };
  if (name.includes('sick')) return { healthyMs: null };
  if (name.includes('crashes')) return { exitMs: 200, exitCode: 1 };
  return { missing: name.includes('missing'), refusal: name.includes('refused') ? 'no such program' : null };
}

function db(tag: string, Source: string, more: Partial<ServiceSpec> = {}): ServiceSpec {
  const spec = service(`db:${tag}`, undefined, more);
  const Type = Source.startsWith('/') ? 'bind' : 'volume';
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type, Source, Target: '/data' }];
  return spec;
}

/** Returns the refusal or the notes. */
function said(mesh: Mesh, wanted: Command): string {
  const host = mesh.hosts[0]!;
  const asked = command(mesh, host, withFindings(mesh, host, wanted));
  runFor(mesh, 45_000);
  return told(asked.result);
}

const deploy = (mesh: Mesh, services: ServiceSpec[]): string =>
  said(mesh, { command: 'deploy', stack: 's', services });

const mountedIn = (mesh: Mesh): string[] =>
  containersOf(mesh).flatMap(({ plan }) => (plan.volumes ?? []).map(({ name }) => name));

const homeOf = (mesh: Mesh, volume: string) => mesh.hosts.find(({ engine }) => engine.volumes.has(volume))!;

const story = fc.record({
  hosts: fc.integer({ min: 2, max: 3 }),
  old: fc.constantFrom('old', '/srv/old'),
  next: fc.constantFrom('new', '/srv/new'),
  more: fc.constantFrom<Partial<ServiceSpec>>({}, RETURNS),
  isElsewhere: fc.boolean(),
  rollsBack: fc.boolean(),
});

const FAULTS = ['crashes', 'refused', 'missing', 'migration'];
const CASES = SEEDS.flatMap((seed) => FAULTS.map((fault, at) => [fault, seed * FAULTS.length + at] as const));

/** The operator copies the data beside the old one, and releases a version that mounts the copy and fails. */
function failedSwitch(fault: string, seed: number) {
  const drawn = draw(story, seed);
  const { hosts, old, next, more, isElsewhere } = drawn;
  const mesh = releaseMesh(hosts, { image, seed });
  const file = (tag: string, source: string): ServiceSpec[] =>
    fault === 'migration'
      ? [db('good', source, MIGRATED), service(`migrate:${tag === fault ? 'bad' : tag}`)]
      : [db(tag, source, more)];
  deploy(mesh, file('good', old));
  // A folder is only replaced by one on its own host, and a crash on another host brings no old task back.
  const isApart = isElsewhere && fault !== 'crashes' && (old === 'old' || next === 'new');
  const copier = mesh.hosts.find((host) => isApart !== (host === homeOf(mesh, old)))!;
  copier.engine.volumes.set(next, 0);
  deploy(mesh, file(fault, next));
  const about = JSON.stringify(drawn);
  expect(mountedIn(mesh), about).toEqual([old]);
  return { ...drawn, mesh, file, about };
}

it.each(CASES)('after a switch that %s, a deploy needs a stop first, with seed %i', (fault, seed) => {
  const { mesh, file, old, next, rollsBack, about } = failedSwitch(fault, seed);
  if (rollsBack && fault !== 'migration') said(mesh, { command: 'rollback', service: 's_db', to: 1 });
  const answer = deploy(mesh, file('mended', next));
  expect(mountedIn(mesh), about).toEqual([old]);
  expect(answer, about).toMatch(ofKind('other-folder', next, old, '`shoal stop s_db`'));
  said(mesh, { command: 'stop', names: ['s_db'] });
  const starts = () =>
    mesh.hosts.flatMap(({ engine }) => engine.started).filter(({ name }) => name.startsWith('s_db'));
  const before = starts().length;
  expect(deploy(mesh, file('mended', next)), about).toMatch(ofKind('swapped-volume', next, old));
  // The old version must not get a turn, in which it would write again.
  expect(starts().length, about).toBe(before + 1);
  expect(mountedIn(mesh), about).toEqual([next]);
});

it.each(CASES)('after a switch that %s, the data stays in use, with seed %i', (fault, seed) => {
  const { mesh, file, old, next, about } = failedSwitch(fault, seed);
  const home = homeOf(mesh, old);
  const saved = stackDefinition(stateOf(home), 's').services.find(({ name }) => name === 's_db')!;
  expect.soft(saved.spec.TaskTemplate.ContainerSpec, about).toMatchObject({
    Image: 'db:good',
    Mounts: [{ Source: old }],
  });
  const isPending = servicesIn(mesh).some(({ spec }) => volumeSources(spec).includes(next));
  if (isPending)
    expect.soft(JSON.stringify(overallStatus(stateOf(home))), about).toContain(`still in ${old}`);
  for (const volume of isPending ? [old, next] : []) {
    const from = homeOf(mesh, volume);
    const to = mesh.hosts.find((host) => host !== from)!;
    expect.soft(told(checkVolumeMove(stateOf(from), volume, to.id)), about).toContain(`version needs ${old}`);
  }
  expect.soft(deploy(mesh, file('mended', 'empty')), about).toMatch(ofKind('other-folder', old, 'empty'));
  expect.soft(deploy(mesh, file('good', old)), about).not.toMatch(/other-folder|swapped-volume/);
  expect(mountedIn(mesh), about).toEqual([old]);
});

it('a failed switch blocks no scaling or stop, but each command that tries the update again', () => {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, [db('good', 'old')]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  deploy(mesh, [db('crashes', 'new')]);
  expect(deploy(mesh, [db('crashes', 'new')])).toMatch(ofKind('other-folder', 'new', 'old'));
  expect(said(mesh, { command: 'update', service: 's_db', change: { image: 'db:mended' } })).toMatch(
    /other-folder/,
  );
  expect(mountedIn(mesh)).toEqual(['old']);
  order(mesh, { command: 'scale', service: 's_db', replicas: 0 });
  runFor(mesh, 10_000);
  deploy(mesh, [db('mended', 'new', { Mode: { Replicated: { Replicas: 1 } } })]);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it('a switch whose new task runs, but is not healthy, is mended without a stop', () => {
  const mesh = releaseMesh(1, { image });
  deploy(mesh, [db('good', 'old')]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  const sick = db('sick', 'new');
  sick.TaskTemplate.ContainerSpec['Healthcheck'] = { Test: ['CMD', 'true'] };
  deploy(mesh, [sick]);
  runFor(mesh, 300_000);
  expect(mountedIn(mesh)).toEqual(['new']);
  expect(deploy(mesh, [db('mended', 'new')])).not.toMatch(/other-folder|swapped-volume/);
});

it('a failed release that only adds a volume is mended without a stop', () => {
  const mesh = releaseMesh(2, { image });
  function withUploads(tag: string): ServiceSpec {
    const spec = db(tag, 'old');
    const { ContainerSpec } = spec.TaskTemplate;
    ContainerSpec.Mounts = [ContainerSpec.Mounts, { Type: 'volume', Source: 'up', Target: '/up' }].flat();
    return spec;
  }
  for (const spec of [db('good', 'old'), withUploads('crashes'), withUploads('mended')]) deploy(mesh, [spec]);
  expect(mountedIn(mesh)).toEqual(['old', 'up']);
});
