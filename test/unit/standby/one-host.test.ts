/** The protected volumes of a stack begin on one host, and are copied in one pause (rules D32, D33, D34). */

import { expect, it, vi } from 'vitest';
import { findImagePlatforms } from '../../../agent/features/gather/platforms.ts';
import { platformsCall } from '../../../agent/features/images/call-platforms.ts';
import { jointlySyncedSet, splitSyncWarnings } from '../../../protocol/auction/standby/together.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { State } from '../../../protocol/base/state.ts';
import { hostBody } from '../../../protocol/membership/verdict/view.ts';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { cutPower } from '../../../sim/machine/host.ts';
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

it('puts the volumes of a backup on one host, except the excluded ones', () => {
  const mesh = readyMesh(3);
  const backup = { to: '/srv/backups', schedule: '@daily', password: 'pw', exclude: ['cache'] };
  const Labels = { [BACKUP_LABEL]: JSON.stringify([backup]) };
  const services = NAMES.map((name) => ({ ...plain(name), Labels }));
  const password = { kind: 'secret', name: 'pw', bytes: Uint8Array.of(120), isFolder: false } as const;
  commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'shop', services, files: [password] });
  runFor(mesh, 10_000);
  expect([hostsOf(mesh, ['db', 'uploads']).length, hostsOf(mesh).length]).toEqual([1, 2]);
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

it('spreads unprotected volumes, and names the moves once they are protected', () => {
  const mesh = deployed(NAMES.map(plain));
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
  const mesh = deployed(NAMES.map(plain));
  const [host = ''] = hostsOf(mesh, [fixed]);
  const services = NAMES.map((name) => (name === fixed ? pinned(copied(name), host) : copied(name)));
  const answer = commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'shop', services });
  runFor(mesh, 20_000);
  const movesIn = (said: unknown) => new Set(JSON.stringify(said).match(/volume move \w+ --to \w+/g));
  expect(movesIn(answer).size).toBe(2);
  expect(movesIn(answer)).toEqual(movesIn(risks(mesh)));
});
