/** The volumes of a stack begin on one host, and are copied in one pause (rules D32, D33, D34). */

import { expect, it, vi } from 'vitest';
import { findImagePlatforms } from '../../../agent/features/gather/platforms.ts';
import { platformsCall } from '../../../agent/features/images/call-platforms.ts';
import { jointlySyncedSet, splitSyncWarnings } from '../../../protocol/auction/standby/together.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL, BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { State } from '../../../protocol/base/state.ts';
import { hostBody } from '../../../protocol/membership/verdict/view.ts';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { cutPower } from '../../../sim/machine/host.ts';
import { measureLoads } from '../../../sim/mesh/loads.ts';
import { commandOk, type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { release } from '../mesh/releases.ts';
import { readyMesh } from '../mesh/scenario.ts';
import { FENCED } from './story.ts';

const NAMES = ['cache', 'db', 'uploads'];
const copied = (name: string, how = {}) =>
  withStandbys(`shop_${name}`, [name], FENCED, { image: `${name}:1`, ...how });
const plain = (name: string): ServiceSpec => ({ ...copied(name), Labels: {} });

function pinned(spec: ServiceSpec, host: string): ServiceSpec {
  spec.TaskTemplate.Placement = { Constraints: [`node.hostname==${host}`] };
  return spec;
}

function deployed(services: ServiceSpec[], mesh = readyMesh(3), stack = 'shop'): Mesh {
  release(mesh, mesh.hosts[0]!, services, undefined, stack);
  runFor(mesh, 10_000);
  return mesh;
}

const hostsOf = ({ hosts }: Mesh, volumes = NAMES): string[] =>
  hosts.filter(({ engine }) => volumes.some((one) => engine.volumes.has(one))).map(({ name }) => name);
const risks = (mesh: Mesh) =>
  listRisks(stateOf(mesh.hosts[0]!)).filter(({ kind }) => kind === 'scattered-data');

it('puts volumes with equal standbys on one host, also those of a later deploy', () => {
  const mesh = deployed([copied('cache'), copied('db')]);
  deployed(
    NAMES.map((name) => copied(name)),
    mesh,
  );
  expect([hostsOf(mesh).length, risks(mesh)]).toEqual([1, []]);
});

it('puts the volumes of a backup on one host, also the excluded ones', () => {
  const mesh = readyMesh(3);
  const backup = { to: '/srv/backups', schedule: '@daily', password: 'pw', exclude: ['cache'] };
  const Labels = { [BACKUP_LABEL]: JSON.stringify([backup]) };
  const services = NAMES.map((name) => ({ ...plain(name), Labels }));
  const password = { kind: 'secret', name: 'pw', bytes: Uint8Array.of(120), isFolder: false } as const;
  commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'shop', services, files: [password] });
  runFor(mesh, 10_000);
  expect(hostsOf(mesh)).toHaveLength(1);
});

it.each(['h1', 'h2', 'h3'])('follows a later service that is pinned to %s', (host) => {
  expect(hostsOf(deployed([copied('cache'), copied('db'), pinned(copied('uploads'), host)]))).toEqual([host]);
});

it.each(['h1', 'h2', 'h3'])('follows a later service whose image is only on %s', async (name) => {
  const mesh = readyMesh(3);
  const others = mesh.hosts.filter((host) => host.name !== name);
  for (const { engine } of others) {
    engine.images.add('db:1');
    engine.trouble.registryDown = true;
  }
  const copy = { image: 'uploads:1', platform: 'linux/amd64', hasDigest: false, isDigestItsId: false };
  vi.spyOn(platformsCall, 'ask').mockResolvedValueOnce(
    mesh.hosts.map((host) => ({
      host: host.id,
      answer: { copies: host.name === name ? [copy] : [], emulated: [] },
    })),
  );
  const member = {
    loop: { read: (look: (state: State) => unknown) => look(stateOf(mesh.hosts[0]!)) },
    images: { platforms: async () => null },
  };
  const deploy = { command: 'deploy' as const, stack: 'shop', services: [copied('db'), copied('uploads')] };
  commandOk(mesh, mesh.hosts[0]!, {
    ...deploy,
    platforms: await findImagePlatforms(member as never, deploy, {}),
  });
  runFor(mesh, 20_000);
  expect(hostsOf(mesh)).toEqual([name]);
});

it.each([1, 2])('advises no move to or from a lost host: %i', (index) => {
  const mesh = deployed([pinned(copied('db'), 'h2'), pinned(copied('uploads'), 'h3')]);
  const notes = () => splitSyncWarnings(stateOf(mesh.hosts[0]!), 'shop');
  expect(notes()).toHaveLength(1);
  cutPower(mesh.hosts[index]!);
  runFor(mesh, 15_000);
  expect(notes()).toEqual([]);
});

it('takes a second host for lack of room, and advises no move that would fail', () => {
  const mesh = readyMesh(3);
  const state = stateOf(mesh.hosts[0]!);
  const MemoryBytes = Math.floor(hostBody(state, state.self)!.memoryBytes * 0.4);
  const services = NAMES.map((name) => copied(name));
  for (const { TaskTemplate } of services) TaskTemplate.Resources = { Reservations: { MemoryBytes } };
  deployed(services, mesh);
  expect([hostsOf(mesh).length, risks(mesh)]).toEqual([2, []]);
});

it('keeps replicas and services of one image apart', () => {
  const db = copied('db', { replicas: 2 });
  db.TaskTemplate.Placement = { MaxReplicas: 1 };
  const mesh = deployed([copied('cache'), db, copied('peer', { image: 'db:1' })]);
  expect([hostsOf(mesh, ['db', 'db.2', 'peer']).length, risks(mesh)]).toEqual([3, []]);
});

it.each([
  ['one build', ['a', 'a', 'a'], 3],
  ['different builds', ['a', 'b', 'c'], 1],
])('tells the services of %s by their image id, since each has its own image name', (_, ids, count) => {
  const services = NAMES.map(plain);
  for (const [at, { TaskTemplate }] of services.entries())
    TaskTemplate.ContainerSpec.Labels = { [BUILT_IMAGE_ID_LABEL]: `sha256:${ids[at]!.repeat(64)}` };
  const mesh = readyMesh(3);
  for (const { engine } of mesh.hosts) for (const name of NAMES) engine.images.add(`${name}:1`);
  expect(hostsOf(deployed(services, mesh))).toHaveLength(count);
});

it('puts unprotected volumes on one host too, but not those of one image or of another stack', () => {
  const mesh = deployed([...NAMES.map(plain), { ...copied('dump', { image: 'db:1' }), Labels: {} }]);
  expect([hostsOf(mesh).length, hostsOf(mesh, ['db', 'dump']).length]).toEqual([1, 2]);
  deployed([withStandbys('blog_db', ['blog'], null, { image: 'blog:1' })], mesh, 'blog');
  expect(hostsOf(mesh, ['db', 'blog'])).toHaveLength(2);
});

it.each(['memory', 'disk'])('does not add a volume to a host that is short of %s', (what) => {
  const mesh = deployed([plain('db')]);
  const home = mesh.hosts.find(({ engine }) => engine.volumes.has('db'))!;
  const short = what === 'memory' ? { memoryMille: 990 } : { disks: [{ usedBytes: 93e9, freeBytes: 7e9 }] };
  measureLoads(mesh, { ofHost: (host) => (host === home ? short : {}), bytesOf: () => 1e6 });
  runFor(mesh, 30_000);
  deployed([plain('db'), plain('uploads')], mesh);
  expect(hostsOf(mesh)).toHaveLength(2);
});

/** As 0.8 has placed them. */
function scattered(): Mesh {
  const mesh = deployed(NAMES.map((name, at) => pinned(plain(name), `h${at + 1}`)));
  return deployed(NAMES.map(plain), mesh);
}

it('moves no volume that exists, and names the moves once they are protected', () => {
  const mesh = scattered();
  expect([hostsOf(mesh).length, risks(mesh)]).toEqual([3, []]);
  const [host = ''] = hostsOf(mesh, ['db']);
  deployed([copied('cache'), pinned(copied('db'), host), copied('uploads')], mesh);
  expect(hostsOf(mesh)).toHaveLength(3);
  expect(risks(mesh).map(({ fix }) => fix)).toEqual([
    `shoal volume move cache --to ${host} && shoal volume move uploads --to ${host}`,
  ]);
});

it('keeps the joint pause when another stack reads a volume', () => {
  const mesh = deployed(NAMES.map((name) => copied(name)));
  const report = withStandbys('rep_report', [], null);
  report.TaskTemplate.ContainerSpec['Mounts'] = [
    { Type: 'volume', Source: 'out', Target: '/out' },
    { Type: 'volume', Source: 'uploads', Target: '/uploads', ReadOnly: true },
  ];
  deployed([report], mesh, 'rep');
  expect(jointlySyncedSet(stateOf(mesh.hosts[0]!), 'db').volumes).toEqual(['cache', 'db', 'out', 'uploads']);
});

it.each(NAMES)('a deploy advises the same moves as `status`, if %s cannot move', (fixed) => {
  const mesh = scattered();
  const [host = ''] = hostsOf(mesh, [fixed]);
  const services = NAMES.map((name) => (name === fixed ? pinned(copied(name), host) : copied(name)));
  const answer = commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'shop', services });
  runFor(mesh, 20_000);
  const movesIn = (said: unknown) => new Set(JSON.stringify(said).match(/volume move \w+ --to \w+/g));
  expect(movesIn(answer).size).toBe(2);
  expect(movesIn(answer)).toEqual(movesIn(risks(mesh)));
});
