/**
 * Whether replicas share a volume is settled when it is made: later services change nothing about existing
 * data (rule D9).
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import {
  EXTERNAL_VOLUMES_LABEL,
  ONE_OFF_LABEL,
  SAME_HOST_LABEL,
} from '../../../../../protocol/base/formats/labels.ts';
import type { Host } from '../../../../../sim/machine/host.ts';
import {
  type Answer,
  command,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
} from '../../../../../sim/mesh/mesh.ts';
import { ofKind, told } from '../../findings.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../../scenario.ts';

const using = (name: string, replicas: number, over: Partial<ServiceSpec> = {}): ServiceSpec =>
  serviceSpec(name, replicas, {
    TaskTemplate: {
      ContainerSpec: { Image: 'db:1', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
    },
    ...over,
  });

/** `HOST VOLUME` of all volumes that exist. */
const volumes = (mesh: Mesh): string[] =>
  mesh.hosts
    .flatMap(({ name, engine }: Host) => [...engine.volumes.keys()].map((v) => `${name} ${v}`))
    .sort();

/** Volumes of the running tasks of `db`. */
const mounted = (mesh: Mesh): string[] =>
  mesh.hosts
    .flatMap(({ engine }) => [...engine.containers.values()])
    .filter(({ seen }) => seen.state === 'running' && seen.name.startsWith('db'))
    .flatMap(({ plan }) => (plan.volumes ?? []).map(({ name }) => name))
    .sort();

function restartAll(mesh: Mesh): void {
  command(mesh, hostOf(mesh, 1), { command: 'update', service: 'db', change: { force: true } });
  atRest(mesh, 60_000);
}

it.each([
  ['another service', {}],
  ['the temporary container of `shoal run`', { Labels: { [ONE_OFF_LABEL]: 'x' } }],
])('replicas keep their own volumes when %s uses the first one', (_, over) => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using('db', 3));
  atRest(mesh, 10_000);
  const [before, tasks] = [volumes(mesh), idsOf(mesh)];
  expect(before.map((text) => text.split(' ')[1]).sort()).toEqual(['data', 'data.2', 'data.3']);
  deploy(mesh, hostOf(mesh, 1), using('copier', 1, over));
  runFor(mesh, 30_000);
  expect(idsOf(mesh)).toEqual(expect.arrayContaining(tasks));
  restartAll(mesh);
  expect(volumes(mesh)).toEqual(before);
  expect(mounted(mesh)).toEqual(['data', 'data.2', 'data.3']);
});

it('replicas go on sharing a volume when the other service is removed', () => {
  const mesh = readyMesh(3);
  const services = [using('db', 2), using('copier', 1)];
  command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services });
  atRest(mesh, 20_000);
  const before = volumes(mesh);
  expect(before).toHaveLength(1);
  command(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['copier'] });
  atRest(mesh, 20_000);
  restartAll(mesh);
  expect(volumes(mesh)).toEqual(before);
});

it('replicas share an external volume, and the label that says so replaces no container', () => {
  const mesh = readyMesh(3);
  const Labels = { [EXTERNAL_VOLUMES_LABEL]: 'data' };
  deploy(mesh, hostOf(mesh, 1), using('db', 1));
  atRest(mesh, 10_000);
  const before = idsOf(mesh);
  deploy(mesh, hostOf(mesh, 1), using('db', 1, { Labels }));
  atRest(mesh, 30_000);
  expect(idsOf(mesh)).toEqual(before);
  deploy(mesh, hostOf(mesh, 1), using('db', 3, { Labels }));
  atRest(mesh, 30_000);
  expect(mounted(mesh)).toEqual(['data', 'data', 'data']);
});

const notesOf = ({ result }: Answer): string => (result?.ok ? told(result.data) : 'refused');

const asOne = (replicas: number): ServiceSpec => {
  const VolumeOptions = { Labels: { [SAME_HOST_LABEL]: 'true' } };
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data', VolumeOptions }];
  return using('db', replicas, { TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts } } });
};

it('a command that gives replicas a volume each says so, and only that command', () => {
  const mesh = readyMesh(3);
  const host = hostOf(mesh, 1);
  const EACH = ofKind('replica-volumes', 'db:', '(data, data.2 ', 'same_host: true');
  expect(notesOf(deploy(mesh, host, using('db', 2)))).toMatch(EACH);
  atRest(mesh, 10_000);
  expect(notesOf(deploy(mesh, host, using('db', 2)))).toBe('');
  expect(notesOf(deploy(mesh, host, using('copier', 1)))).toMatch(
    /copier sees .* keep in data\.2; .*same_host/,
  );
  expect(notesOf(commandOk(mesh, host, { command: 'scale', service: 'db', replicas: 3 }))).toMatch(EACH);
});

it('replicas share one volume if they ask for it', () => {
  const mesh = readyMesh(3);
  expect(notesOf(deploy(mesh, hostOf(mesh, 1), asOne(3)))).toBe('');
  atRest(mesh, 10_000);
  expect(mounted(mesh)).toEqual(['data', 'data', 'data']);
  expect(volumes(mesh)).toHaveLength(1);
});

it('replicas that ask for one volume later get the first one, and the others keep their files', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), using('db', 3));
  atRest(mesh, 10_000);
  const before = volumes(mesh);
  expect(notesOf(deploy(mesh, hostOf(mesh, 1), asOne(3)))).toMatch(
    ofKind('replica-volumes', 'use data ', 'data.2, data.3 '),
  );
  atRest(mesh, 90_000);
  expect(mounted(mesh)).toEqual(['data', 'data', 'data']);
  expect(volumes(mesh)).toEqual(before);
});

it.each([false, true])('a rename that adds replicas says that each has a volume (prune: %s)', (prune) => {
  const mesh = readyMesh(1);
  const deployed = (spec: ServiceSpec): string =>
    notesOf(commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: 's', services: [spec], prune }));
  deployed(using('s_old', 1));
  atRest(mesh, 10_000);
  expect(deployed(using('s_db', 2))).toMatch(ofKind('replica-volumes', 's_db:', '(data, data.2 '));
});

const deployPart = (mesh: Mesh, sharedVolumes: string[]): Answer =>
  commandOk(mesh, hostOf(mesh, 1), {
    command: 'deploy',
    stack: null,
    services: [using('db', 2)],
    sharedVolumes,
  });

it('replicas share a volume with a service of their file that is deployed later', () => {
  const mesh = readyMesh(3);
  expect(notesOf(deployPart(mesh, ['data']))).toBe('');
  atRest(mesh, 20_000);
  deploy(mesh, hostOf(mesh, 1), using('copier', 1));
  atRest(mesh, 20_000);
  expect(mounted(mesh)).toEqual(['data', 'data']);
  expect(volumes(mesh)).toHaveLength(1);
});

it('existing replicas keep their volumes and containers when a deploy tells of such a service', () => {
  const mesh = readyMesh(3);
  deployPart(mesh, []);
  atRest(mesh, 20_000);
  const before = idsOf(mesh);
  expect(notesOf(deployPart(mesh, ['data']))).toBe('');
  runFor(mesh, 30_000);
  expect(idsOf(mesh)).toEqual(before);
  restartAll(mesh);
  expect(mounted(mesh)).toEqual(['data', 'data.2']);
});
