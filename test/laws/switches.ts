/** Stories in which a service goes from one volume or folder to another (rule D20). */

import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import { hostBody } from '../../protocol/membership/verdict/view.ts';
import type { Host } from '../../sim/machine/host.ts';
import { command, type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { withConsent } from '../../sim/workload/consent.ts';
import { withFindings } from '../../sim/workload/search.ts';
import { told } from '../unit/mesh/findings.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { containersOf, MIGRATED, RETURNS, service } from '../unit/mesh/whole/stack.ts';
import { draw, SEEDS } from './projects.ts';

export function image(name: string) {
  if (name.startsWith('migrate')) return { exitMs: 1_000, exitCode: Number(name.includes('bad')) };
  if (name.includes('sick')) return { healthyMs: null };
  if (name.includes('crashes')) return { exitMs: 200, exitCode: 1 };
  return { missing: name.includes('missing'), refusal: name.includes('refused') ? 'no such program' : null };
}

export const PAUSES = { UpdateConfig: { FailureAction: 'pause' } } as const;
export const POLICIES = { waits: {}, pauses: PAUSES, returns: RETURNS } as const;

export function db(tag: string, Source: string, more: Partial<ServiceSpec> = {}): ServiceSpec {
  const spec = service(`db:${tag}`, undefined, more);
  const Type = Source.startsWith('/') ? 'bind' : 'volume';
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type, Source, Target: '/data' }];
  return spec;
}

export function onFileServer(spec: ServiceSpec): ServiceSpec {
  const [mount] = [spec.TaskTemplate.ContainerSpec.Mounts].flat();
  const Options = { type: 'nfs', o: 'addr=files.test', device: `:/${Object(mount).Source}` };
  Object.assign(mount!, { VolumeOptions: { DriverConfig: { Name: 'local', Options } } });
  return spec;
}

export const TWO_REPLICAS = { Mode: { Replicated: { Replicas: 2 } } };

/** Gives two replicas a volume each, as under 0.8. They keep those, and get their own copies (rule D9). */
export function withOwnVolumes(mesh: Mesh): Mesh {
  for (const [at, volume] of ['old', 'old.2'].entries())
    mesh.hosts[at % mesh.hosts.length]!.engine.volumes.set(volume, 0);
  return mesh;
}

/** The operator of these stories means each switch, but does not know that a copy is outdated. */
export function meant(mesh: Mesh, wanted: Command): Command {
  const host = mesh.hosts[0]!;
  return withConsent(host, withFindings(mesh, host, wanted), ({ text }) => !text.includes('would go back'));
}

export const said = (mesh: Mesh, wanted: Command): string => answerTo(mesh, meant(mesh, wanted));

/** Returns the refusal or the notes. */
export function answerTo(mesh: Mesh, wanted: Command): string {
  const host = mesh.hosts[0]!;
  const asked = command(mesh, host, withFindings(mesh, host, wanted));
  runFor(mesh, 45_000);
  return told(asked.result);
}

export const deploy = (mesh: Mesh, services: ServiceSpec[]): string =>
  said(mesh, { command: 'deploy', stack: 's', services });

/** The option of `--yes`, without which a running service gets no copy on another host. */
export const CONFIRMED = { confirm: 'all' };

export const deployConfirmed = (mesh: Mesh, services: ServiceSpec[]): string =>
  said(mesh, { command: 'deploy', stack: 's', services, ...CONFIRMED });

export const mountedIn = (mesh: Mesh): string[] =>
  containersOf(mesh).flatMap(({ plan }) => (plan.volumes ?? []).map(({ name }) => name));

export const homeOf = (mesh: Mesh, volume: string) =>
  mesh.hosts.find(({ engine }) => engine.volumes.has(volume))!;

export const mostOfMemory = (mesh: Mesh, { id }: Host) => ({
  Resources: {
    Reservations: { MemoryBytes: Math.floor(hostBody(stateOf(mesh.hosts[0]!), id)!.memoryBytes * 0.6) },
  },
});

export function fill(mesh: Mesh, host: Host): void {
  const spec = service('filler:good', undefined, { Name: 'f_filler' });
  Object.assign(spec.TaskTemplate, mostOfMemory(mesh, host), {
    Placement: { Constraints: [`node.id==${host.id}`] },
  });
  said(mesh, { command: 'deploy', stack: 'f', services: [spec] });
}

const story = fc.record({
  hosts: fc.integer({ min: 2, max: 3 }),
  old: fc.constantFrom('old', '/srv/old'),
  next: fc.constantFrom('new', '/srv/new'),
  more: fc.constantFrom<Partial<ServiceSpec>>(PAUSES, {}),
  isElsewhere: fc.boolean(),
  rollsBack: fc.boolean(),
});

const FAULTS = ['crashes', 'refused', 'missing', 'migration'];
export const CASES = SEEDS.flatMap((seed) =>
  FAULTS.map((fault, at) => [fault, seed * FAULTS.length + at] as const),
);

/** The operator copies the data beside the old one, and releases a version that mounts the copy and fails. */
export async function failedSwitch(fault: string, seed: number) {
  const drawn = await draw(story, seed);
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
  deployConfirmed(mesh, file(fault, next));
  const about = JSON.stringify(drawn);
  expect(mountedIn(mesh), about).toEqual([old]);
  return { ...drawn, mesh, file, about, isUndone: !more.UpdateConfig };
}
