/** A backup from before an access rule does not open what a removed stack has kept private (rule E22). */

import { hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { accessRuleText } from '../../../protocol/base/formats/access.ts';
import { MESH_BACKUP_NAME } from '../../../protocol/base/formats/backups.ts';
import { hasProxy } from '../../../protocol/membership/verdict/proxies.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { accessRulesOfRoute, protectsPath } from '../../../protocol/network/domains/access/sites.ts';
import { proxyPlan } from '../../../protocol/network/domains/proxy.ts';
import { servedPorts, servedReleases } from '../../../protocol/network/domains/served.ts';
import { fileOf, from, type Mesh, newMesh, service, successorOf } from './crm.ts';
import { fakeMachine } from './fakes/machine.ts';

fakeMachine();

const ONLY = 'staff, only /admin';
const site = (name: string, host?: string, access?: string): ServiceSpec =>
  withSpecLabels(service(`crm_${name}`, 'v1', [`crm_${name}`]), {
    'shoal.host': host,
    'shoal.access': access,
  });
const APP = site('app', 'a.test:80');
const Ports = [80, 25].map((TargetPort) => ({ TargetPort, PublishedPort: 8000 + TargetPort }));

/** Tells what a stranger gets at each address: the page, nothing, or the rules that turn them away. */
function visit(mesh: Mesh, ...addresses: string[]): string[] {
  const sites = proxyPlan(mesh.state())?.sites ?? [];
  return addresses.map((address) => {
    const { hostname, pathname } = new URL(`https://${address}`);
    const routes = sites.find(({ name }) => name === hostname)?.routes;
    const route = routes?.find(({ path }) => pathname.startsWith(path));
    if (!route) return 'nothing';
    const rules = accessRulesOfRoute(route).filter((one) =>
      [one, one.also].some((use) => protectsPath(use, pathname)),
    );
    return rules.map(({ rule }) => rule).join() || 'page';
  });
}

const openPorts = (mesh: Mesh) =>
  [...mesh.state().services.values()]
    .flatMap((one) => servedPorts(servedReleases(mesh.state(), one)))
    .map(({ PublishedPort }) => PublishedPort);

const asFile = (backup: StateBackup) => ({
  ...{ format: 'shoal backup', version: 1 },
  ...{ sha256: hash('sha256', JSON.stringify(backup)), backup },
});

async function crmMesh(...services: ServiceSpec[]) {
  const mesh = await newMesh(1);
  for (const name of ['staff', 'office']) await mesh.order('POST /access', { name, allow: ['192.0.2.0/24'] });
  await mesh.order('POST /backups', { repository: from });
  await mesh.deploy('crm', services);
  return {
    ...mesh,
    expose: (routes: string, access?: string, name = 'crm_app') =>
      mesh.order('POST /services/:service/expose', { routes, access }, { service: name }),
    remove: () => mesh.order('DELETE /stacks/:stack', undefined, { stack: 'crm' }),
    async save() {
      await mesh.backUp(MESH_BACKUP_NAME);
      return asFile(await mesh.order<StateBackup>('GET /backup'));
    },
  };
}

type Way = (mesh: Mesh, file: object, dryRun?: boolean) => Promise<unknown>;

describe.each<[string, Way]>([
  ['the stack', (mesh, _, dryRun) => mesh.restore('crm', { from, keepData: true, dryRun })],
  ['the whole mesh', (mesh, _, dryRun) => mesh.restoreAll({ dryRun })],
  ['a file', (mesh, file, dryRun) => mesh.order('POST /restore', { ...file, dryRun })],
  [
    'a file with `--overwrite`',
    (mesh, file, dryRun) => mesh.order('POST /restore', { ...file, dryRun, overwrite: true }),
  ],
])('after `stack rm`, the restore of %s', (_, restore) => {
  it.each([undefined, 'public', 'office, only /x'])('keeps a rule that was %s then', async (access) => {
    const docs = site('docs', 'b.test:80');
    const mesh = await crmMesh(site('app', 'a.test:80', access), docs);
    const file = await mesh.save();
    await mesh.deploy('crm', [site('app', 'a.test:80', 'public'), docs]);
    await mesh.deploy('crm', [APP, docs]);
    await mesh.expose('c.test:80', ONLY);
    await mesh.remove();
    const answer = JSON.stringify(await restore(mesh, file));
    expect(visit(mesh, 'a.test/admin', 'a.test', 'b.test/admin')).toEqual(['staff', 'page', 'page']);
    expect(answer).toContain(`crm_app starts with the access rule '${ONLY}'`);
    await restore(mesh, file);
    await mesh.deploy('crm', [APP, docs]);
    expect(visit(mesh, 'a.test/admin')).toEqual(['staff']);
  });

  it('keeps a rule that a label has set', async () => {
    const mesh = await crmMesh(APP);
    const file = await mesh.save();
    await mesh.deploy('crm', [site('app', 'a.test:80', 'staff')]);
    await mesh.remove();
    await restore(mesh, file);
    expect(visit(mesh, 'a.test')).toEqual(['staff']);
  });

  it('keeps the rule of a domain that a command has added', async () => {
    const mesh = await crmMesh(site('app'));
    await mesh.expose('a.test:80');
    const file = await mesh.save();
    await mesh.expose('a.test:80', 'staff');
    await mesh.remove();
    await restore(mesh, file);
    expect(visit(mesh, 'a.test')).toEqual(['staff']);
    await mesh.expose('a.test:80', 'public');
    expect(visit(mesh, 'a.test')).toEqual(['page']);
  });

  it.each([ONLY, 'staff'])('opens no port that leads round the rule %s', async (rule) => {
    const mesh = await crmMesh({ ...APP, EndpointSpec: { Ports } });
    const file = await mesh.save();
    await mesh.deploy('crm', [APP]);
    await mesh.expose('c.test:80', rule);
    await mesh.remove();
    for (const dryRun of [true, false])
      expect(JSON.stringify(await restore(mesh, file, dryRun))).toContain('without its port 8080/tcp');
    expect([visit(mesh, 'a.test/admin'), openPorts(mesh)]).toEqual([['staff'], [8025]]);
  });

  it('keeps a rule that the kept rules in the backup lack', async () => {
    const mesh = await crmMesh(APP, site('old', 'b.test:80'));
    await mesh.expose('d.test:80', ONLY, 'crm_old');
    await mesh.order('POST /deploy', { stack: 'crm', services: [APP], prune: true });
    const file = await mesh.save();
    await mesh.expose('c.test:80', ONLY);
    await mesh.remove();
    await restore(mesh, file);
    expect(visit(mesh, 'a.test/admin')).toEqual(['staff']);
  });

  it('leaves a site and its ports open that were made public after an earlier removal', async () => {
    const mesh = await crmMesh(APP);
    await mesh.expose('c.test:80', ONLY);
    await mesh.remove();
    await mesh.deploy('crm', [{ ...site('app', 'a.test:80', 'public'), EndpointSpec: { Ports } }]);
    const file = await mesh.save();
    await mesh.remove();
    await restore(mesh, file);
    expect([visit(mesh, 'a.test/admin'), openPorts(mesh)]).toEqual([['page'], [8080, 8025]]);
  });

  it('brings back the rule that the backup has too', async () => {
    const mesh = await crmMesh(APP);
    await mesh.expose('c.test:80', ONLY);
    const file = await mesh.save();
    await mesh.remove();
    await restore(mesh, file);
    expect(visit(mesh, 'a.test/admin', 'c.test/admin', 'a.test')).toEqual(['staff', 'staff', 'page']);
  });
});

it('`--overwrite` with a file forgets no rule of a service that stays removed', async () => {
  const mesh = await crmMesh(APP);
  await mesh.expose('c.test:80', ONLY);
  await mesh.remove();
  const file = asFile(await mesh.order<StateBackup>('GET /backup'));
  const docs = site('docs', 'b.test:80');
  await mesh.deploy('crm', [docs]);
  await mesh.expose('d.test:80', ONLY, 'crm_docs');
  await mesh.remove();
  await mesh.order('POST /restore', { ...file, overwrite: true });
  await mesh.deploy('crm', [APP, docs]);
  expect(visit(mesh, 'a.test/admin', 'b.test/admin')).toEqual(['staff', 'staff']);
});

it('new hosts get an open site open, and keep the rule of a service that is still removed', async () => {
  const docs = site('docs', 'b.test:80');
  const mesh = await crmMesh(APP, docs);
  await mesh.expose('c.test:80', ONLY);
  await mesh.expose('d.test:80', ONLY, 'crm_docs');
  await mesh.remove();
  await mesh.deploy('crm', [APP]);
  await mesh.expose('c.test:80', 'public');
  await mesh.save();
  const fresh = await successorOf(mesh, 1);
  await fresh.restoreAll();
  await fresh.deploy('crm', [APP, docs]);
  expect(visit(fresh, 'a.test/admin', 'b.test/admin')).toEqual(['page', 'staff']);
});

it('`--overwrite` leaves a site open that was made public after its removal', async () => {
  const mesh = await crmMesh(APP);
  await mesh.save();
  await mesh.expose('c.test:80', ONLY);
  await mesh.remove();
  await mesh.deploy('crm', [APP]);
  await mesh.expose('c.test:80', 'public');
  await mesh.restore('crm', { overwrite: true });
  expect(visit(mesh, 'a.test/admin')).toEqual(['page']);
});

it('`--overwrite` gives no private name to a public service, until its fix is run', async () => {
  const docs = site('docs', 'b.test:80');
  const mesh = await crmMesh(site('docs', 'a.test:80, b.test:80'));
  await mesh.save();
  await mesh.deploy('crm', [APP, docs]);
  await mesh.expose('c.test:80', ONLY);
  await mesh.remove();
  await mesh.deploy('crm', [docs]);
  const refusal = await mesh.restore('crm', { overwrite: true }).catch(String);
  expect([visit(mesh, 'a.test/admin', 'b.test'), mesh.running()]).toEqual([
    ['nothing', 'page'],
    ['crm_docs v1'],
  ]);
  expect(refusal).toContain('`shoal access set RULE --domain a.test`');
  await mesh.order('POST /access', { name: 'staff', domains: ['a.test'] });
  await mesh.restore('crm', { overwrite: true });
  expect(visit(mesh, 'a.test/admin', 'b.test')).toEqual(['staff', 'page']);
});

it.each<[string, (mesh: Awaited<ReturnType<typeof crmMesh>>, file: object) => Promise<unknown>]>([
  ['a deploy', async () => undefined],
  ['a deploy, and a file that still has it', (mesh, file) => mesh.order('POST /restore', file)],
])('`--overwrite` forgets the rule of a name that was made public by %s', async (_, meddle) => {
  const mesh = await crmMesh(site('app', 'a.test:80/shop'));
  await mesh.save();
  await mesh.deploy('crm', [APP]);
  await mesh.expose('c.test:80', ONLY);
  await mesh.remove();
  const file = asFile(await mesh.order<StateBackup>('GET /backup'));
  await mesh.deploy('crm', [site('app', 'a.test:80', 'public')]);
  await meddle(mesh, file);
  await mesh.deploy('crm', [site('app')]);
  await mesh.restore('crm', { overwrite: true });
  expect(accessRuleText([...mesh.state().services.values()][0]!.spec)).toBeUndefined();
});

it('`--overwrite` locks no public name that the backup has beside a private one', async () => {
  const docs = site('docs', 'b.test:80');
  const mesh = await crmMesh(site('app', 'a.test:80, b.test:80'));
  await mesh.save();
  await mesh.deploy('crm', [APP, docs]);
  await mesh.expose('c.test:80', ONLY);
  await mesh.remove();
  await mesh.deploy('crm', [docs]);
  const refusal = await mesh.restore('crm', { overwrite: true }).catch(String);
  expect(visit(mesh, 'a.test/admin', 'b.test/admin')).toEqual(['nothing', 'page']);
  expect(refusal).toContain('`shoal access set RULE --domain a.test`');
});

const NO_PORT = 'crm_app comes back without its port 8080/tcp, which would bypass an access rule';

/** The backup has a port to the site, which has since been closed for a rule on its name. */
async function protectedAfterBackup() {
  const mesh = await crmMesh({ ...APP, EndpointSpec: { Ports } });
  await mesh.save();
  await mesh.deploy('crm', [APP]);
  await mesh.order('POST /access', { name: 'staff', domains: ['a.test'] });
  return mesh;
}

it('`--overwrite` and its plan name the port that does not return', async () => {
  const mesh = await protectedAfterBackup();
  const plan = await mesh.restore('crm', { overwrite: true, dryRun: true });
  expect(plan.notes).toContain(NO_PORT);
  expect(JSON.stringify(plan.items)).not.toContain('8080');
  expect((await mesh.restore('crm', { overwrite: true })).notes).toContain(NO_PORT);
  expect(openPorts(mesh)).toEqual([8025]);
});

it.each<[string, (mesh: Mesh) => ReturnType<Mesh['restoreAll']>]>([
  ['the stack', (mesh) => mesh.restore('crm', { from })],
  ['the whole mesh', (mesh) => mesh.restoreAll()],
])('after a newer file, the restore of %s names the port that does not return', async (_, restore) => {
  const mesh = await protectedAfterBackup();
  const file = await fileOf(mesh);
  const fresh = await successorOf(mesh, 1);
  await fresh.order('POST /restore', file);
  expect((await restore(fresh)).notes).toContain(NO_PORT);
  expect(openPorts(fresh)).toEqual([8025]);
});

it('`--overwrite` closes no port that the service had then and has now', async () => {
  const mesh = await crmMesh({ ...APP, EndpointSpec: { Ports } });
  await mesh.save();
  await mesh.deploy('crm', [{ ...site('app'), EndpointSpec: { Ports } }]);
  await mesh.order('POST /access', { name: 'staff', domains: ['a.test'] });
  await mesh.restore('crm', { overwrite: true });
  expect([visit(mesh, 'a.test'), openPorts(mesh)]).toEqual([['staff'], [8080, 8025]]);
});

it.each([
  ['0.8.0', 'h2', 'true', true],
  ['0.8.0', 'h2', 'false', false],
  ['0.8.0', 'h1', 'false', true],
  ['0.9.0', 'h2', 'true', false],
])(
  'a backup of %s that removes the label of %s, now %s, leaves a proxy: %s',
  async (shoal, host, now, has) => {
    const mesh = await newMesh(2, { workers: ['h2'] });
    // Orders go to the first machine, which must be the operator host.
    mesh.bed.machines = new Map([...mesh.bed.machines].sort(([a], [b]) => a.localeCompare(b)));
    const label = (set: object, remove: string[]) =>
      mesh.order('POST /hosts/:host/labels', { set, remove }, { host });
    await label({ 'shoal.ingress': 'false' }, []);
    await label({}, ['shoal.ingress']);
    const file = asFile({ ...(await mesh.order<StateBackup>('GET /backup')), shoal });
    await label({ 'shoal.ingress': now }, []);
    await mesh.order('POST /restore', { ...file, overwrite: true });
    expect(hasProxy(mesh.state(), mesh.bed.machines.get(host)!.host.id)).toBe(has);
  },
);
