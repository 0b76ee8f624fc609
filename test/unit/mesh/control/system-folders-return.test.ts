/**
 * A system path that holds data keeps its host while no task runs, and other system paths tie nothing
 * (rule D6).
 */

import { describe, expect, it } from 'vitest';
import { DATA_FOLDERS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { planVolumeRestore } from '../../../../protocol/control/commands/volumes/refill.ts';
import { volumeHome } from '../../../../protocol/model/volumes/home.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { DATABASE, foldersMesh, hostsOf, mounting } from './system-folders.ts';

const ALL = ['h1', 'h2', 'h3'];
const PROJECT = '/usr/local/src/wiki';
const DATA = `${PROJECT}/data`;
const Labels = { [DATA_FOLDERS_LABEL]: JSON.stringify([DATA]) };
const databaseOn = (host: string) => mounting('db', [`${DATA}:${DATABASE}`], { host, Labels });

it.each([
  ['a constraint names another host', [databaseOn('h2')]],
  ['a reader needs another host', [mounting('db', [DATA]), mounting('dump', [`${DATA}:ro`], { host: 'h3' })]],
])('a removed stack does not start again on an empty folder if %s', (_name, services) => {
  const { mesh, disks, deploy, tell } = foldersMesh(3, {}, PROJECT);
  disks.put(DATA, ALL, 'empty');
  deploy([databaseOn('h1')]);
  tell({ command: 'removeStack', stack: 'wiki' });
  runFor(mesh, 20_000);
  const { refusal } = deploy(services);
  expect(hostsOf(mesh, 'db')).toEqual(refusal ? [] : ['h1']);
});

it.each([0, 1, 2])('a restore brings the data to the host that the constraint names (%i)', (at) => {
  const { mesh, state } = foldersMesh(3, {}, PROJECT);
  const ids = mesh.hosts.map(({ id }) => id);
  const findings = { filled: {}, heard: ids, able: { [DATA]: ids } };
  const plan = planVolumeRestore(
    state(),
    [databaseOn(ALL[at]!)],
    [{ name: DATA, hostName: 'old' }],
    findings,
  );
  expect(plan).toEqual([{ action: 'fill', host: ids[at] }]);
});

it('a restored service waits for its lost path', () => {
  const { mesh, disks, deploy, tell } = foldersMesh(3, {}, PROJECT);
  disks.put(DATA, ALL, 'empty');
  tell({ command: 'loseVolume', volume: DATA, hostName: 'old' });
  expect(deploy([databaseOn('h2')], { exact: true }).refusal).toBe('');
  expect(hostsOf(mesh, 'db')).toEqual([]);
});

it('a global service gets no label', () => {
  const { disks, deploy, held } = foldersMesh(3, {}, PROJECT);
  disks.put('/library', ['h1'], 'filled');
  expect(deploy([{ ...mounting('media', ['/library']), Mode: { Global: {} } }]).refusal).toBe('');
  expect(held('media')?.spec.Labels?.[DATA_FOLDERS_LABEL]).toBeUndefined();
});

it('replicas that mount an empty system folder still spread', () => {
  const { mesh, disks, deploy } = foldersMesh(3);
  const path = '/usr/local/share/ca-certificates';
  disks.put(path, ALL, 'empty');
  const web = mounting('web', [path], { replicas: 3 });
  web.TaskTemplate.Placement = { MaxReplicas: 1 };
  deploy([web], { confirm: 'all' });
  expect(hostsOf(mesh, 'web')).toEqual(ALL);
});

it('the same file is accepted after an upgrade, although a service has no task and two hosts have files', () => {
  const { disks, deploy, storeUnlisted } = foldersMesh(3, {}, PROJECT);
  disks.put(DATA, ['h2', 'h3'], 'filled');
  const services = [mounting('worker', [DATA], { replicas: 0 }), mounting('web', [])];
  storeUnlisted(services);
  expect(deploy(services).refusal).toBe('');
});

describe('a stack that is removed after the upgrade, before a deploy has listed its folder', () => {
  function removed(mount: string, settings: { host?: string; replicas?: number } = { host: 'h2' }) {
    const folders = foldersMesh(3, {}, PROJECT);
    const { mesh, disks, storeUnlisted, tell } = folders;
    disks.put(mount.split(':')[0]!, ALL, 'filled');
    storeUnlisted([mounting('db', [mount], settings)]);
    tell({ command: 'removeStack', stack: 'wiki' });
    runFor(mesh, 20_000);
    return folders;
  }

  it.each([`${DATA}:${DATABASE}`, '/library', DATA])('returns to its files in %s', (mount) => {
    const { mesh, deploy } = removed(mount);
    expect(deploy([mounting('db', [mount])]).refusal).toBe('');
    expect(hostsOf(mesh, 'db')).toEqual(['h2']);
  });

  it('does not start on the files of another host while its own is down', () => {
    const { mesh, deploy } = removed(DATA);
    cutPower(mesh.hosts[1]!);
    deploy([mounting('db', [DATA])]);
    runFor(mesh, 60_000);
    expect(hostsOf(mesh, 'db')).toEqual([]);
  });

  it('follows a folder that was moved away from its host', () => {
    const { mesh, disks, deploy } = removed(DATA);
    mesh.hosts[1]!.engine.volumes.delete(DATA);
    disks.put(DATA, ['h1'], 'filled');
    expect(deploy([mounting('db', [DATA])]).refusal).toBe('');
    expect(hostsOf(mesh, 'db')).toEqual(['h1']);
  });

  it('is not tied to its host by a system folder that holds no data', () => {
    const path = '/etc/letsencrypt';
    const { deploy, state } = removed(path);
    expect(deploy([mounting('db', [path])], { confirm: 'all' }).refusal).toBe('');
    expect(volumeHome(state(), path)).toBeNull();
  });

  it.each([
    ['a path without data', '/etc/localtime', { host: 'h2' }],
    ['replicas on several hosts', '/library', { replicas: 3 }],
  ])('leaves no home for %s', (_name, path, settings) => {
    expect(volumeHome(removed(path, settings).state(), path)).toBeNull();
  });
});

it('a removal stores no home for a folder that a remaining service writes, which may still move', () => {
  const { mesh, disks, deploy, storeUnlisted, tell } = foldersMesh(3);
  const writer = (name: string, host: string | null = null) => mounting(name, ['/library'], { host });
  disks.put('/library', ALL, 'filled');
  storeUnlisted([writer('import', 'h2'), writer('db', 'h2')]);
  tell({ command: 'removeServices', services: ['import'] });
  tell({ command: 'setAvailability', host: 'h2', availability: 'drain' });
  expect(deploy([writer('db', 'h3')]).refusal).toBe('');
  tell({ command: 'setAvailability', host: 'h2', availability: 'active' });
  deploy([writer('db')]);
  tell({ command: 'removeStack', stack: 'wiki' });
  deploy([writer('db')]);
  expect(hostsOf(mesh, 'db')).toEqual(['h3']);
});
