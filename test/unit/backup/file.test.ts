/** Files of backups: what is written is read, and whatever is wrong with one is said in one line. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, it } from 'vitest';
import { planRestoreChanges } from '../../../agent/data/mesh-backup/difference.ts';
import { readBackup, writeBackup } from '../../../cli/actions/backup/file.ts';
import type { StateBackup } from '../../../protocol/base/contract/api.ts';

const folder = mkdtempSync(join(tmpdir(), 'shoal-backup-'));
const file = join(folder, 'mesh.json');

const spec = (image: string) => ({ Name: 'web', TaskTemplate: { ContainerSpec: { Image: image } } });
const BACKUP: StateBackup = {
  mesh: 'm',
  host: 'h1',
  at: '2026-11-20T19:00:00.000Z',
  shoal: '0.1.0',
  services: [{ name: 'web', spec: spec('nginx'), stamp: 5 }],
  hosts: [{ id: 'i1', name: 'h1', availability: null, labels: { disk: 'ssd', gone: null }, stamp: 5 }],
  rows: ['AA=='],
  keys: null,
};

beforeEach(() => writeBackup(file, BACKUP));
afterAll(() => rmSync(folder, { recursive: true }));

const edit = (change: (text: string) => string): void =>
  writeFileSync(file, change(readFileSync(file, 'utf8')));
const complaint = (): string => {
  try {
    readBackup(file);
    return 'none';
  } catch (error) {
    return error instanceof Error ? error.message.replace(file, 'FILE') : '';
  }
};

it('a backup is read as it was written', () => expect(readBackup(file)).toEqual(BACKUP));

it('a backup can be read only by its owner, even if it replaces another file', () => {
  chmodSync(file, 0o644);
  writeBackup(file, BACKUP);
  expect(statSync(file).mode & 0o777).toBe(0o600);
});

it('the layout of a backup does not count', () => {
  edit((text) => JSON.stringify(JSON.parse(text)));
  expect(complaint()).toBe('none');
});

it.each<[string, (text: string) => string, string]>([
  ['cut short', (text) => text.slice(0, 300), 'FILE is damaged: it is truncated or was edited'],
  ['empty', () => '', 'FILE is not a shoal backup'],
  ['something else', () => '{"services":{}}', 'FILE is not a shoal backup'],
  ['edited', (text) => text.replace('nginx', 'evil'), 'FILE is damaged: its checksum is wrong'],
  [
    'of a newer shoal',
    (text) => text.replace('"version": 1', '"version": 2'),
    'FILE has format 2, but this shoal reads only up to 1: restore it with the newer shoal that wrote it',
  ],
])('%s is said', (_what, change, said) => {
  edit(change);
  expect(complaint()).toBe(said);
});

it.each(['utf8', 'utf16le'] as const)('a backup that Windows has saved in %s opens', (encoding) => {
  writeFileSync(file, `\uFEFF${readFileSync(file, 'utf8').replaceAll('\n', '\r\n')}`, encoding);
  expect(readBackup(file)).toEqual(BACKUP);
});

it('a missing backup is named', () => {
  rmSync(file);
  expect(complaint()).toMatch(/^cannot read FILE: there is no such file$/);
});

const actions = (held: Pick<StateBackup, 'services' | 'hosts'>, policy = {}): string[] =>
  planRestoreChanges(BACKUP, held, [{ id: 'i1', name: 'h1' }], {
    isSameMesh: true,
    overwrite: false,
    ...policy,
  }).map(({ name, action, differs }) => [name, action, ...differs].join(' '));
const web = (stamp: number, image = 'httpd') => ({
  services: [{ name: 'web', spec: spec(image), stamp }],
  hosts: [],
});

it('a restore updates what is older in the mesh, and keeps what is newer', () => {
  const host = 'h1 update label disk';
  expect(actions(web(4))).toEqual(['web update TaskTemplate', host]);
  expect(actions(web(6))).toEqual(['web newer TaskTemplate', host]);
  expect(actions(web(6), { overwrite: true })).toEqual(['web update TaskTemplate', host]);
  expect(actions(web(6, 'nginx'))).toEqual(['web same', host]);
});

it('a restore takes an empty list of ports for none', () => {
  const services = [{ name: 'web', spec: { ...spec('nginx'), EndpointSpec: { Ports: [] } }, stamp: 5 }];
  const policy = { isSameMesh: true, overwrite: false };
  const [change] = planRestoreChanges({ ...BACKUP, services }, web(6, 'nginx'), [], policy);
  expect(change).toMatchObject({ name: 'web', action: 'same' });
});

it('a restore does not compare stamps of another mesh', () => {
  expect(actions(web(4), { isSameMesh: false })[0]).toBe('web newer TaskTemplate');
  expect(actions(web(4), { isSameMesh: false, overwrite: true })[0]).toBe('web update TaskTemplate');
});

it('a restore leaves out services and hosts that have no place in the mesh', () => {
  const twin = { ...BACKUP, services: [{ ...BACKUP.services[0]!, name: 'web~2' }] };
  const policy = { isSameMesh: false, overwrite: false };
  expect(
    planRestoreChanges(twin, { services: [], hosts: [] }, [], policy).map(({ action }) => action),
  ).toEqual(['impossible', 'impossible']);
});

it('a restore looks for the data before it creates a service, on the host with the former name', () => {
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  const db = { Name: 'db', TaskTemplate: { ContainerSpec: { Image: 'db', Mounts } } };
  const stored = {
    ...{ ...BACKUP, hosts: [], services: [{ name: 'db', spec: db, stamp: 5 }] },
    volumes: [{ name: 'data.2', host: 'i2', hostName: 'h2', isShared: false, stamp: 5 }],
  };
  const held = { services: [], hosts: [], volumes: [] };
  const changes = (present: { id: string; name: string }[]) =>
    planRestoreChanges(stored, held, present, { isSameMesh: false, overwrite: false });
  expect(changes([{ id: 'new', name: 'h2' }])).toMatchObject([
    { type: 'volume', name: 'data.2', action: 'create', host: 'new' },
    { type: 'service', name: 'db', action: 'create' },
  ]);
  expect(changes([{ id: 'i1', name: 'h1' }])[0]).not.toHaveProperty('host');
});

it('a restore does not wait for a volume on a file server', () => {
  const VolumeOptions = {
    DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=nas', device: ':/data' } },
  };
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data', VolumeOptions }];
  const db = { Name: 'db', TaskTemplate: { ContainerSpec: { Image: 'db', Mounts } } };
  const stored = {
    ...{ ...BACKUP, hosts: [], services: [{ name: 'db', spec: db, stamp: 5 }] },
    volumes: [{ name: 'data', host: 'i2', hostName: 'h2', isShared: true, stamp: 5 }],
  };
  const changes = planRestoreChanges(stored, { services: [], hosts: [] }, [], {
    isSameMesh: false,
    overwrite: false,
  });
  expect(changes).toMatchObject([{ type: 'service', action: 'create' }]);
});
