/** A stack with a database, uploads and a migration, on meshes that back it up and restore it. */
import { hash } from 'node:crypto';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import type { RestoredMesh } from '../../../protocol/base/contract/recover.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import { type MeshOptions, stateOf } from '../../../sim/mesh/mesh.ts';
import { carryOut, type Order } from './ask.ts';
import { endContainer, folderOf, hasVolume, runningOn } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { asOfAnotherMesh, createBed, play } from './mesh.ts';

export const from = {
  to: 's3:s3.test/b',
  password: 'secret',
  credentials: 'AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b',
};
export const CRM = ['crm_db', 'crm_uploads'];

export function service(
  Name: string,
  release: string,
  volumes: string[],
  task = {},
  Labels = {},
): ServiceSpec {
  const Mounts = volumes.map((word) => {
    const [Source, mode] = word.split(':');
    return {
      Type: word.startsWith('/') ? 'bind' : 'volume',
      Source,
      Target: join('/', Source!),
      ReadOnly: mode === 'ro',
    };
  });
  const ContainerSpec = { Image: 'app:1', Mounts, Labels: { run: `${Name} ${release}` } };
  return { Name, Labels, TaskTemplate: { ContainerSpec, ...task }, Mode: { Replicated: { Replicas: 1 } } };
}

export const crm = (release: string, task = {}): ServiceSpec[] => [
  service('crm_db', 'v1', ['crm_db'], task),
  service(
    'crm_migrate',
    release,
    [],
    { RestartPolicy: { Condition: 'none' } },
    { [DEPENDS_ON_LABEL]: 'crm_db:service_started' },
  ),
  service('crm_app', release, ['crm_uploads'], task, {
    [DEPENDS_ON_LABEL]: 'crm_migrate:service_completed_successfully',
  }),
];

/** Migrations end at once. They and `crm_web` fail in the release `bad`. */
export async function newMesh(hosts: number, options: Partial<MeshOptions> = {}) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-restores-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const bed = createBed(root, { hosts, ...options });
  const started: string[] = [];
  bed.onStart = (_, container) => {
    const run = container.labels['run'] ?? '';
    started.push(run);
    const fails = run === 'crm_migrate bad' || run === 'crm_web bad';
    if (fails || run.includes('migrate')) endContainer(container);
    if (fails) container.seen.exitCode = 1;
  };
  await play(bed, 3_000);
  const live = () => [...bed.machines.values()].filter(({ life }) => !life.isDead);
  const homeOf = (volume: string) => live().find(({ docker }) => hasVolume(docker, volume))!;
  async function order<T = RestoredMesh>(route: Order['route'], body?: object, params = {}): Promise<T> {
    const data = await carryOut<T>(bed, live()[0]!, { route, body, params, query: { confirm: 'all' } });
    await play(bed, 15_000);
    return data;
  }
  return {
    root,
    bed,
    started,
    order,
    homeOf,
    state: () => stateOf(live()[0]!.host),
    running: () =>
      live()
        .flatMap(({ docker }) => runningOn(docker).map(({ labels }) => labels['run']))
        .sort(),
    deploy: (stack: string, services: ServiceSpec[]) => order('POST /deploy', { stack, services }),
    backUp: (name: string) => order('POST /backups/:name/run', {}, { name }),
    restore: (stack: string, body: object) => order('POST /stacks/:stack/restore', body, { stack }),
    restoreAll: (body = {}) => order('POST /repository/restore', { from, ...body }),
    read: () => CRM.map((volume) => readFiles(folderOf(homeOf(volume).docker, volume))['a']),
    write(a: string): void {
      for (const volume of CRM) writeFiles(folderOf(homeOf(volume).docker, volume), { a });
    },
  };
}
export type Mesh = Awaited<ReturnType<typeof newMesh>>;

export async function withCrm(hosts = 1, options: Partial<MeshOptions> = {}): Promise<Mesh> {
  const mesh = await newMesh(hosts, options);
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', crm('v1'));
  mesh.write('first');
  await mesh.backUp(MESH_BACKUP_NAME);
  return mesh;
}

export async function successorOf(old: Mesh, hosts = 2): Promise<Mesh> {
  const fresh = await newMesh(hosts);
  // Each bed starts its clock anew, which would put the backups into the future.
  await play(fresh.bed, old.bed.mesh.world.now - fresh.bed.mesh.world.now);
  fresh.bed.repository.snapshots = JSON.parse(
    JSON.stringify(asOfAnotherMesh(old.bed)).replaceAll('"h1', '"old1'),
  );
  return fresh;
}

export async function fileOf(mesh: Mesh) {
  const backup = { ...(await mesh.order<StateBackup>('GET /backup')), mesh: 'another' };
  return { format: 'shoal backup', version: 1, sha256: hash('sha256', JSON.stringify(backup)), backup };
}

export const missingIn = ({ items }: RestoredMesh): string[] =>
  items.flatMap(({ name, result }) => (result === 'missing' ? name : []));
