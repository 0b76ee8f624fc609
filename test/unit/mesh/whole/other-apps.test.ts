/** One file with unrelated apps: what the failure of one means for the others (rules C51, C92, E29). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { lookAt } from '../deploy-and-wait.ts';
import { releaseMesh } from '../releases.ts';
import { begin, containersOf, deployFile, needs, order, PAUSES, service, start } from './stack.ts';

function app(image: string, port?: number, more: Partial<ServiceSpec> = {}, Target = '/data'): ServiceSpec {
  const spec = service(image, port, more);
  Object.assign(spec.TaskTemplate.ContainerSpec, { Mounts: [{ Type: 'volume', Source: spec.Name, Target }] });
  return spec;
}

const statusOf = (mesh: Mesh) => overallStatus(stateOf(mesh.hosts[0]!));
const offerFor = (mesh: Mesh, name: string) =>
  lookAt(stateOf(mesh.hosts[0]!)).services.find((one) => one.name === name)?.outcome?.rollback;

function fixesAfter(first: ServiceSpec[], second: ServiceSpec[]) {
  const mesh = start(...first);
  deployFile(mesh, second);
  runFor(mesh, 30_000);
  return statusOf(mesh).troubles[0]?.fixes?.map(({ command }) => command);
}

it.each([
  [{}, [null]],
  [PAUSES, ['shoal rollback s_feeds', null]],
])('no fix gives the data of a healthy app to its older image (%j)', (policy, fixes) => {
  const file = (feeds: string, gitea: string) => [app(feeds, 8081, policy), app(gitea, 3000)];
  expect(fixesAfter(file('feeds:1-80', 'gitea:1-80'), file('feeds:bad-80', 'gitea:2-80'))).toEqual(fixes);
});

it('once the failed service is back, the rollback of the healthy ones is not the first fix', () => {
  const file = (feeds: string, wiki: string) => [app(feeds, 8081), service(wiki, 8082, PAUSES)];
  expect(fixesAfter(file('feeds:1-80', 'wiki:1-80'), file('feeds:bad-80', 'wiki:2-80'))).toEqual([
    null,
    'shoal rollback s',
  ]);
});

it('no rollback is advised for a release that has worked, and waits for its data', () => {
  const gitea = (tag: string) => {
    const spec = app(`gitea:${tag}-80`, 3000);
    spec.TaskTemplate.Placement = { Constraints: ['node.hostname==h2'] };
    return spec;
  };
  const mesh = start(gitea('1'));
  expect(deployFile(mesh, [gitea('2')])).toBe(true);
  cutPower(mesh.hosts[1]!);
  runFor(mesh, 90_000);
  expect(offerFor(mesh, 's_gitea')).toBeUndefined();
});

it.each([
  ['does not restart a service that it has only restarted', {}, true],
  [
    'restarts one that follows a returning service',
    { [DEPENDS_ON_LABEL]: 's_db:service_started:restart' },
    false,
  ],
])('an undo %s', (_, Labels, isKept) => {
  const image = (name: string) => (name.includes('late') ? { exitMs: 30_000, exitCode: 1 } : {});
  const mesh = releaseMesh(2, { image });
  const mqtt = app('mqtt:1', undefined, { Labels });
  const watched = { UpdateConfig: { Monitor: 40e9, FailureAction: 'rollback' } } as const;
  const db = (tag: string) => service(`feeds:${tag}`, undefined, { Name: 's_db' });
  deployFile(mesh, [service('feeds:1'), db('1'), mqtt]);
  runFor(mesh, 40_000);
  const idOf = () => containersOf(mesh).find(({ plan }) => plan.image === 'mqtt:1')?.seen.id;
  const first = idOf();
  const restarted = { ...mqtt, TaskTemplate: { ...mqtt.TaskTemplate, ForceUpdate: 1 } };
  begin(mesh, [service('feeds:late', undefined, watched), db('2'), restarted, service('fossil:1')]);
  runFor(mesh, 25_000);
  const before = idOf();
  expect(before).not.toBe(first);
  runFor(mesh, 90_000);
  expect.soft(idOf() === before).toBe(isKept);
  const { services } = lookAt(stateOf(mesh.hosts[0]!));
  expect.soft(services.find(({ name }) => name === 's_mqtt')).toMatchObject({ running: 1, progress: null });
  expect.soft(JSON.stringify(lookAt(stateOf(mesh.hosts[0]!)))).not.toContain('stopped by a command');
  expect(statusOf(mesh).troubles).toMatchObject([{ kind: 'rolled-back', subject: { name: 's_feeds' } }]);
});

it.each([
  ['an app with a port of its own', app('other:1-80', 8084), {}, 'serving'],
  ['such an app that `depends_on` names', app('other:1-80', 8084), needs('other'), 'at-risk'],
  ['a service without a port', app('other:1-80'), {}, 'at-risk'],
  ['a database with a port', app('other:1-80', 5432, {}, '/var/lib/postgresql/data'), {}, 'at-risk'],
])('judges a port beside %s, which is stopped', (_, other, more, health) => {
  const mesh = start(app('wiki:1-80', 8082, more), other);
  order(mesh, { command: 'stop', names: ['s_other'], confirm: 'all' });
  runFor(mesh, 20_000);
  expect(statusOf(mesh).addresses?.find(({ name }) => name === '8082/tcp')?.health).toBe(health);
});
