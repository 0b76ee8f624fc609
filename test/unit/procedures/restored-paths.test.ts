/** A restore opens no path that is private now, and a new mesh gets what the backup has (rule E17). */

import { expect, it } from 'vitest';
import { privateRoutesIn } from '../../../agent/data/mesh-backup/private-routes.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { NETWORK_MODE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { deploying, spec, usersMesh } from '../mesh/users.ts';
import { carryOut } from './ask.ts';
import { from, newMesh, service, successorOf } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';

fakeMachine();

const RULE = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
const site = (name: string, host: string, access?: string): ServiceSpec =>
  spec(`shop_${name}`, {}, { Labels: { 'shoal.host': host, ...(access && { 'shoal.access': access }) } });
const [WEB, ADMIN] = [site('web', 'a.test'), site('admin', 'a.test/admin', 'staff')];

function meshWith(services: ServiceSpec[]) {
  const { tell } = usersMesh(1);
  expect(tell({ command: 'putObject', type: 'access-rule', name: 'staff', value: RULE })).toBe('');
  if (services.length > 0) expect(tell(deploying('shop', services, { confirm: 'all' }))).toBe('');
  return (saved: ServiceSpec, beside: ServiceSpec[] = []) => {
    const privateRoutes = privateRoutesIn({ services: beside.map((spec) => ({ spec })) } as never);
    return tell(deploying('shop', [saved], { exact: true, scope: { privateRoutes } }));
  };
}

it.each<[string, ServiceSpec[], ServiceSpec, string]>([
  ['drops a private route', [WEB, ADMIN], site('admin', 'admin.test', 'staff'), 'a.test/admin'],
  [
    'has a narrower rule',
    [site('web', 'a.test', 'staff')],
    site('web', 'a.test', 'staff, only /x'),
    'a.test',
  ],
  ['has a domain that leads round a rule', [WEB, ADMIN], site('web', 'a.test, b.test'), 'b.test/admin'],
])('the restore of a service that %s is refused', (_, present, saved, path) => {
  const restore = meshWith(present);
  expect(restore(saved)).toContain(`would open private pages at ${path} `);
  for (const same of present) expect(restore(same)).toBe('');
});

it.each<[string, ServiceSpec, ServiceSpec, string]>([
  ['below a private name', site('web', 'a.test', 'staff'), site('docs', 'a.test/docs'), 'a.test/docs'],
  ['below a private wildcard', site('admin', '*.a.test', 'staff'), site('web', 'www.a.test'), 'www.a.test'],
  ['that leads round a rule', ADMIN, site('web', 'a.test, b.test'), 'b.test/admin'],
])('a restore that only creates a service %s is refused', (_, present, saved, path) => {
  expect(meshWith([present])(saved)).toContain(`would open private pages at ${path} `);
  // The backup is from a time when the rule was narrower.
  const narrower = withSpecLabels(present, { 'shoal.access': 'staff, only /x' });
  expect(meshWith([present])(saved, [narrower])).toContain('would open private pages');
});

it.each([
  [[site('admin', '*.a.test', 'staff'), site('web', 'www.a.test')]],
  [[ADMIN, site('web', 'a.test, b.test')]],
])('a new mesh gets open and private services in any order, also twice', (saved) => {
  for (const order of [saved, saved.toReversed()]) {
    const restore = meshWith([]);
    for (const one of [...order, ...order]) expect(restore(one, saved)).toBe('');
  }
});

it('a new mesh gets an open service below a private name that only a grant of the backup remembers', () => {
  const { tell } = usersMesh(1);
  const value = { grants: [{ kind: 'domain', name: 'a.test', access: 'staff' }] };
  const objects = [
    { type: 'stack-grants', name: 'shop', content: Buffer.from(encode(value)).toString('base64') },
  ];
  expect(tell({ command: 'putObject', type: 'stack-grants', name: 'shop', value })).toBe('');
  const restore = (privateRoutes: string[]) =>
    tell(deploying('shop', [site('docs', 'a.test/docs')], { exact: true, scope: { privateRoutes } }));
  expect(restore([])).toContain('would open private pages at a.test/docs');
  expect(restore(privateRoutesIn({ services: [], objects } as never))).toBe('');
});

const crmSite = (Name: string, host: string, access?: string, volumes: string[] = []): ServiceSpec =>
  withSpecLabels(service(Name, 'v1', volumes), { 'shoal.host': host, 'shoal.access': access });

async function crmMesh() {
  const mesh = await newMesh(1);
  const [machine] = mesh.bed.machines.values();
  const put = (type: string, name: string, value: object) =>
    machine!.member.loop.command({ command: 'putObject', type, name, value }, () => undefined);
  put('access-rule', 'staff', RULE);
  await mesh.order('POST /backups', { repository: from });
  const deploy = (stack: string, ...services: ServiceSpec[]) =>
    mesh.order('POST /deploy', { stack, services, prune: true });
  return { mesh, put, deploy };
}

it('`--overwrite` counts the removal of the service that would get a private path', async () => {
  const { mesh, deploy } = await crmMesh();
  await deploy('crm', crmSite('crm_app', 'office.test:80', 'staff', ['crm_data']));
  await mesh.backUp(MESH_BACKUP_NAME);
  await deploy(
    'crm',
    crmSite('crm_app', 'a.test:80/admin', 'staff', ['crm_data']),
    crmSite('crm_new', 'a.test:80'),
  );
  await mesh.restore('crm', { overwrite: true });
  expect(mesh.running()).toEqual(['crm_app v1']);
});

it('`--overwrite` counts the removal of the private service that a domain would lead round', async () => {
  const { mesh, put, deploy } = await crmMesh();
  put('domain-rule', 'a.test', { rule: 'staff', except: [] });
  await deploy('crm', crmSite('crm_app', 'a.test:80, b.test:80', undefined, ['crm_data']));
  await mesh.backUp(MESH_BACKUP_NAME);
  const office = crmSite('crm_office', 'a.test:80/admin', 'staff');
  await deploy('crm', crmSite('crm_app', 'a.test:80', undefined, ['crm_data']), office);
  await mesh.restore('crm', { overwrite: true });
  expect(mesh.running()).toEqual(['crm_app v1']);
});

it('an open stack comes back below the private name of another, unless that is newer than the backup', async () => {
  const { mesh, deploy } = await crmMesh();
  await deploy('admin', crmSite('admin_app', '*.a.test:80', 'staff'));
  await deploy('www', crmSite('www_app', 'www.a.test:80', undefined, ['www_data']));
  await mesh.backUp(MESH_BACKUP_NAME);
  const fresh = await successorOf(mesh, 1);
  await fresh.restoreAll();
  expect(fresh.running()).toEqual(['admin_app v1', 'www_app v1']);
  await mesh.order('DELETE /stacks/:stack', undefined, { stack: 'www' });
  await mesh.restore('www', { from, keepData: true });
  expect(mesh.running()).toEqual(['admin_app v1', 'www_app v1']);
  await mesh.order('DELETE /stacks/:stack', undefined, { stack: 'www' });
  await deploy('admin', crmSite('admin_app', '*.a.test:80', 'staff, except /health'));
  const refusal = await mesh.restore('www', { from, keepData: true }).catch(String);
  expect(refusal).toContain('would open private pages at www.a.test');
});

function onHostNetwork(spec: ServiceSpec): ServiceSpec {
  const copy = structuredClone(spec);
  const { ContainerSpec } = copy.TaskTemplate;
  ContainerSpec.Labels = { ...ContainerSpec.Labels, [NETWORK_MODE_LABEL]: 'host' };
  return copy;
}

it("a service on the host's network does not come back under a newer rule of its name", async () => {
  const { mesh, put, deploy } = await crmMesh();
  const app = crmSite('crm_app', 'a.test:80', undefined, ['crm_data']);
  await deploy('crm', onHostNetwork(app));
  await mesh.backUp(MESH_BACKUP_NAME);
  await deploy('crm', app);
  put('domain-rule', 'a.test', { rule: 'staff', except: [] });
  const fix = /network_mode: host.*`shoal access set staff --rm-domain a\.test`/;
  await expect(mesh.restore('crm', { overwrite: true })).rejects.toThrow(fix);
  expect(mesh.running()).toEqual(['crm_app v1']);
  await mesh.order('DELETE /stacks/:stack', undefined, { stack: 'crm' });
  await expect(mesh.restore('crm', { from, keepData: true })).rejects.toThrow(fix);
  await mesh.order('POST /access', { name: 'staff', removeDomains: ['a.test'] });
  await mesh.restore('crm', { from, keepData: true });
  expect(mesh.running()).toEqual(['crm_app v1']);
});

it("a service that was on the host's network under the rule of its name comes back", async () => {
  const { mesh, put, deploy } = await crmMesh();
  await deploy('crm', onHostNetwork(crmSite('crm_app', 'a.test:80', undefined, ['crm_data'])));
  put('domain-rule', 'a.test', { rule: 'staff', except: [] });
  await mesh.backUp(MESH_BACKUP_NAME);
  const fresh = await successorOf(mesh, 1);
  await fresh.restoreAll();
  expect(fresh.running()).toEqual(['crm_app v1']);
});

it('`--overwrite` changes nothing if it would remove the service of a private path, until its fix is run', async () => {
  const mesh = await newMesh(1);
  const [machine] = mesh.bed.machines.values();
  const app = withSpecLabels(service('crm_app', 'v1', ['crm_data']), { 'shoal.host': 'a.test:80' });
  const office = withSpecLabels(service('crm_office', 'v1', []), {
    'shoal.host': 'a.test:80/admin',
    'shoal.access': 'staff',
  });
  async function deploy(...services: ServiceSpec[]): Promise<void> {
    await carryOut(mesh.bed, machine!, { route: 'POST /deploy', body: { stack: 'crm', services } });
    await play(mesh.bed, 15_000);
  }
  const put = (type: string, name: string, value: object) =>
    machine!.member.loop.command({ command: 'putObject', type, name, value }, () => undefined);
  put('access-rule', 'staff', RULE);
  await mesh.order('POST /backups', { repository: from });
  await deploy(app);
  const folder = folderOf(machine!.docker, 'crm_data');
  writeFiles(folder, { a: 'saved' });
  await mesh.backUp(MESH_BACKUP_NAME);
  await deploy(app, office);
  writeFiles(folder, { a: 'newer' });
  const refusal = await mesh.restore('crm', { overwrite: true }).catch(String);
  expect(refusal).toMatch(/a\.test\/admin .*`shoal access set RULE --domain a\.test`/);
  expect([mesh.running(), readFiles(folder)]).toEqual([['crm_app v1', 'crm_office v1'], { a: 'newer' }]);
  put('domain-rule', 'a.test', { rule: 'staff', except: [] });
  await play(mesh.bed, 2_000);
  await mesh.restore('crm', { overwrite: true });
  expect([mesh.running(), readFiles(folder)]).toEqual([['crm_app v1'], { a: 'saved' }]);
});
