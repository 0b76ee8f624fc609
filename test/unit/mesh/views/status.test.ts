/**
 * Green means well: slow deaths, risks, changed labels, default ports, and tasks that do not listen
 * (rules C32, C47, U9).
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { domainSettingsCommand } from '../../../../protocol/network/domains/documents.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { backendOf } from '../../../../protocol/network/overlay/backends.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { commandOk, deploy, type Mesh, runFor, runUntilTrue, stateOf } from '../../../../sim/mesh/mesh.ts';
import { imagesOf, infoOf, releaseMesh, service } from '../releases.ts';
import { atRest, hostOf, runningOn } from '../scenario.ts';

const first = (mesh: Mesh) => stateOf(hostOf(mesh, 1));
const status = (mesh: Mesh) => overallStatus(first(mesh));
const tasks = (mesh: Mesh) =>
  [...first(mesh).services.values()].flatMap((one) => serviceTasks(first(mesh), one));
const risks = (mesh: Mesh) =>
  status(mesh).risks.flatMap(({ kind, isDismissed }) => (isDismissed ? [] : kind));
const withDomain = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  Labels: { [DOMAINS_LABEL]: 'http://a.test' },
});

function running(...specs: ServiceSpec[]): Mesh {
  const mesh = releaseMesh(1);
  deploy(mesh, hostOf(mesh, 1), ...specs);
  runFor(mesh, 10_000);
  return mesh;
}

it('a service that crashes every 75 s is a problem, which can be muted and ends with the release', () => {
  const mesh = running(service('app:fail-75'));
  runFor(mesh, 110_000);
  expect(status(mesh).isWell).toBe(true);
  runUntilTrue(mesh, 190_000, () => tasks(mesh)[0]?.restarts === 3 && tasks(mesh)[0]?.state === 'running');
  expect(status(mesh).troubles).toMatchObject([
    { kind: 'slow-crashes', cause: expect.stringContaining('says why') },
  ]);
  expect(tasks(mesh)).toMatchObject([{ restarts: 3, lastExit: { text: expect.stringContaining('code 1') } }]);
  commandOk(mesh, hostOf(mesh, 1), { command: 'mute', name: 'app', forMs: 60_000 });
  const value = { kind: 'webhook', url: 'https://ops.test/' };
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'target', name: 'ops', value });
  runFor(mesh, 55_000);
  expect([mesh.world.outside.received.length, status(mesh).isWell]).toEqual([0, false]);
  runFor(mesh, 15_000);
  expect(mesh.world.outside.received).toHaveLength(1);
  deploy(mesh, hostOf(mesh, 1), service('app:2'));
  runFor(mesh, 30_000);
  expect(status(mesh).isWell).toBe(true);
});

const oldProxyRisk = (mesh: Mesh) => status(mesh).risks.find(({ kind }) => kind === 'old-proxy');
const setProxyImage = (mesh: Mesh, image: string) =>
  commandOk(mesh, hostOf(mesh, 1), domainSettingsCommand(first(mesh), { image }));

it('an old proxy is a risk, also if the mesh has never stored its image', () => {
  const mesh = running(withDomain(service('app:1')));
  expect(oldProxyRisk(mesh)).toBeUndefined();
  hostOf(mesh, 1).agent?.loop.post({ kind: 'proxy', fault: null, image: 'caddy:2.11.3' });
  runFor(mesh, 5_000);
  expect(oldProxyRisk(mesh)).toMatchObject({
    text: 'the proxy image caddy:2.11.3 has known vulnerabilities that visitors can reach, and stays until its host can pull caddy:2.11.9',
    fix: 'shoal domain set --image default',
  });
  setProxyImage(mesh, 'caddy:2.11.9');
  expect(oldProxyRisk(mesh)).toBeUndefined();
});

it('that risk names the fault of --ask while a rule asks and Caddy is below 2.11.5', () => {
  const mesh = running(withDomain(service('app:1')));
  const ask = { service: 'auth', port: 4180, path: '' };
  const value = { allow: [], users: [], ask, headers: [] };
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'access-rule', name: 'staff', value });
  setProxyImage(mesh, 'caddy:2.11.4');
  expect(oldProxyRisk(mesh)?.text).toContain('known vulnerabilities');
  const Labels = { [DOMAINS_LABEL]: 'a.test', 'shoal.access': 'staff' };
  deploy(mesh, hostOf(mesh, 1), { ...service('app:1'), Labels });
  expect(oldProxyRisk(mesh)?.text).toContain('GHSA-6365-7ppr-5r92');
  deploy(mesh, hostOf(mesh, 1), { ...service('app:1'), Name: 'auth' });
  runFor(mesh, 30_000);
  const causes = () =>
    listProblems(first(mesh))
      .map(({ cause }) => cause)
      .join();
  expect(causes()).toContain('GHSA-6365-7ppr-5r92');
  setProxyImage(mesh, 'caddy:2.11.5');
  expect(causes()).not.toContain('GHSA');
  expect(oldProxyRisk(mesh)?.text).toContain('known vulnerabilities');
});

it('advises a second replica only for a service that writes no volume', () => {
  const isAdvised = (ReadOnly: boolean): boolean => {
    const spec = withDomain(service('app:1'));
    spec.TaskTemplate.ContainerSpec['Mounts'] = [
      { Type: 'volume', Source: 'rows', Target: '/data', ReadOnly },
    ];
    return risks(running(spec)).includes('single-task');
  };
  expect([isAdvised(true), isAdvised(false)]).toEqual([true, false]);
  expect(risks(running(withDomain(service('app:1'))))).toContain('single-task');
});

it('risks do not count, and can be dismissed', () => {
  const spec = withDomain(service('app:1'));
  spec.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Source: 'rows', Target: '/data' }];
  const mesh = running(spec);
  expect([status(mesh).isWell, risks(mesh)]).toEqual([true, ['no-alerts', 'no-backup', 'no-check']]);
  commandOk(mesh, hostOf(mesh, 1), { command: 'dismiss', name: 'no-backup:rows', isDismissed: true });
  expect(risks(mesh)).toEqual(['no-alerts', 'no-check']);
  commandOk(mesh, hostOf(mesh, 1), { command: 'dismiss', name: 'no-backup', isDismissed: false });
  expect(risks(mesh)).toContain('no-backup');
});

it.each([
  ['start-first', 3, 4],
  ['stop-first', 2, 3],
] as const)('replicas leave a host that a label rules out one at a time, %s', (Order, fewest, most) => {
  const mesh = releaseMesh();
  const label = (host: string, tier: string) =>
    Object(
      commandOk(mesh, hostOf(mesh, 1), { command: 'setHostLabels', host, set: { tier }, remove: [] }).result,
    ).data.notes;
  label('h2', 'web');
  const spec = { ...service('app:slow-6', 3), UpdateConfig: { Order } };
  spec.TaskTemplate.Placement = { Constraints: ['node.labels.tier==web'] };
  deploy(mesh, hostOf(mesh, 1), spec);
  atRest(mesh, 20_000);
  expect(label('h2', 'db')[0]).toMatch(/app.1 stays on h2.*no other host is suitable/);
  runFor(mesh, 10_000);
  expect(risks(mesh)).toContain('misplaced');
  expect(label('h3', 'web')).toEqual(Array(3).fill(expect.stringContaining('will move from h2')));
  const counts = new Set<number>();
  runUntilTrue(
    mesh,
    90_000,
    () => counts.add(infoOf(mesh, 'app')?.running ?? 0) && runningOn(hostOf(mesh, 2)).length === 0,
  );
  atRest(mesh, 20_000);
  expect([Math.min(...counts), runningOn(hostOf(mesh, 3)).length]).toEqual([fewest, 3]);
  expect(Math.max(...counts)).toBeLessThanOrEqual(most);
  const moves = hostOf(mesh, 3).agent?.process.events.filter(({ kind }) => kind === 'task.moved');
  expect(moves?.map(({ text }) => text).join()).not.toContain('its data');
});

it('a new domain passes over the port of SSH', () => {
  const Ports = [22, 3000].map((port) => ({ TargetPort: port, PublishedPort: port + 2000 }));
  const mesh = running({ ...withDomain(service('git:1')), EndpointSpec: { Ports } });
  expect(domainsOf(first(mesh))[0]?.routes[0]?.port).toBe(3000);
});

it.each([true, false])('an old task serves until its successor listens, for 45 s at most: %s', (listens) => {
  const mesh = running(withDomain(service('app:1')));
  const backend = () => backendOf(first(mesh), [...first(mesh).services.keys()][0]!, 80)?.to;
  const before = backend();
  expect(before).toHaveLength(1);
  deploy(mesh, hostOf(mesh, 1), withDomain(service('app:2')));
  runUntilTrue(mesh, 10_000, () =>
    tasks(mesh).some(({ image, state }) => image === 'app:2' && state === 'running'),
  );
  const { host, containerId } = tasks(mesh).find(({ image }) => image === 'app:2')!;
  const holder = mesh.hosts.find(({ name }) => name === host)!;
  const container = [...stateOf(holder).local.containers.values()].find(({ id }) => id === containerId)!;
  const report = (seconds: number, found: { isNotListening?: true }) => {
    // The simulated engine's own lists know nothing of listening.
    for (let second = 0; second < seconds; second++) {
      holder.agent?.loop.post({
        kind: 'engine',
        event: { event: 'changed', container: { ...container, ...found } },
      });
      runFor(mesh, 1_000);
    }
  };
  report(15, { isNotListening: true });
  expect([backend(), infoOf(mesh, 'app')?.progress]).toEqual([
    before,
    'waiting until the new app.1 is listening',
  ]);
  expect(status(mesh).troubles).toEqual([]);
  report(40, listens ? {} : { isNotListening: true });
  expect(imagesOf(mesh, 'app')).toEqual(['app:2']);
  expect(status(mesh).troubles.map(({ cause }) => cause)).toEqual(
    listens ? [] : [expect.stringContaining('nothing is listening on port 80 of app.1')],
  );
});

it('problems that become due within seconds are one message, with the cause of a proxy', () => {
  const mesh = releaseMesh();
  const value = { kind: 'webhook', url: 'https://ops.test/' };
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'target', name: 'ops', value });
  runFor(mesh, 6_000);
  for (const host of mesh.hosts) {
    host.agent?.loop.post({ kind: 'proxy', fault: 'no image' });
    runFor(mesh, 1_000);
  }
  const disks = [{ usedBytes: 92, freeBytes: 8 }];
  hostOf(mesh, 3).agent?.loop.post({ kind: 'load', cpuMille: 0, memoryMille: 0, disks });
  runFor(mesh, 30_000);
  const causes = mesh.world.outside.received.map(({ message }) =>
    message.items.map(({ cause }) => cause === 'no image'),
  );
  expect(causes.map((all) => all.sort())).toEqual([[false, true, true, true]]);
});
