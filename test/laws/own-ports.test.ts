/** Each task gets its requests on the container port of its own version (rule E3). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { desiredStateOf } from '../../agent/data/backups/desired-state.ts';
import { publishedPortRules } from '../../agent/drivers/network/ports.ts';
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL, DOMAINS_LABEL, HTTP_CHECK_LABEL } from '../../protocol/base/formats/labels.ts';
import type { Command } from '../../protocol/base/input.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Service } from '../../protocol/model/services/read.ts';
import { swarmService } from '../../protocol/views/swarm/services.ts';
import { running } from '../../sim/engine/engine.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { alive, commandOk, type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { app, deployOf, digest, shop, TAG } from '../unit/mesh/following.ts';
import { imagesOf, release, releaseMesh } from '../unit/mesh/releases.ts';
import { spec } from '../unit/mesh/users.ts';
import { draw, SEEDS } from './projects.ts';

const FLAT = { range: parseAddressRange('10.208.0.0/12')! };

/** `web:good-80` serves on port 80, and `web:bad-80` crashes first. Both also open port 9000. */
const portOf = (name: string): number => Number(name.split('-')[1]);
const image = (name: string) => ({
  listens: { ports: [portOf(name), 9000], afterMs: 500 },
  ...(name.includes('bad') && { exitMs: 200, exitCode: 1 }),
});

function webSpec(Image: string, port: number, FailureAction: string) {
  const rest = {
    Labels: { [DOMAINS_LABEL]: `http://a.test:${port}` },
    Mode: { Replicated: { Replicas: 3 } },
    UpdateConfig: { Order: 'start-first', FailureAction },
    EndpointSpec: { Ports: [{ PublishedPort: 8080, TargetPort: port }] },
  };
  return spec('web', { Image, Labels: { [HTTP_CHECK_LABEL]: '/' } }, rest);
}

function deploy(mesh: Mesh, Image: string, port: number, action = 'pause'): void {
  release(mesh, mesh.hosts[0]!, [webSpec(Image, port, action)]);
}

/** Compares the kernel's rules on each host with the containers that they lead to. */
function expectPorts(mesh: Mesh, wanted = portOf): void {
  const containers = alive(mesh).flatMap(({ engine }) =>
    running(engine).map(({ name }) => engine.containers.get(name)!),
  );
  for (const { net } of alive(mesh)) {
    const { entries = [], backends = [], circles } = net.plan!;
    const rules = publishedPortRules({ ...net.plan!, backends: backends.slice(0, 1) }, entries);
    expect(rules.match(/dnat ip addr/g)).toHaveLength(2 + (backends[0]?.shares?.length ?? 0));
    for (const [, address, port] of rules.matchAll(/\d : ([\d.]+) \. (\d+)/g)) {
      const container = containers.find(({ seen }) => seen.address === address);
      if (container) expect(Number(port)).toBe(wanted(container.plan.image));
      for (const { targets } of circles) expect(targets).toContain(Number(port));
    }
  }
}

function expectSaved(mesh: Mesh, Image: string, port = portOf(Image)): void {
  expect(desiredStateOf(stateOf(mesh.hosts[0]!), false).services[0]?.spec).toMatchObject({
    TaskTemplate: { ContainerSpec: { Image } },
    Labels: { [DOMAINS_LABEL]: `http://a.test:${port}` },
    EndpointSpec: { Ports: [{ PublishedPort: 8080, TargetPort: port }] },
  });
}

function watch(mesh: Mesh, ms: number): void {
  for (let passedMs = 0; passedMs < ms; passedMs += 500) {
    runFor(mesh, 500);
    expectPorts(mesh);
  }
}

it.each(SEEDS.flatMap((seed) => ['pause', 'rollback'].map((action) => [action, seed] as const)))(
  'requests reach the port of each version, with failure action %s and seed %i',
  async (action, seed) => {
    const names = ['web:bad-8000', 'web:bad-9000', 'web:good-3000'];
    const releases = await draw(fc.shuffledSubarray(names, { minLength: 3 }), seed);
    const lostAfter = await draw(fc.constantFrom(...names.slice(0, 2)), seed);
    const mesh = releaseMesh(3, { ...FLAT, image, seed });
    let good = 'web:good-80';
    deploy(mesh, good, 80, action);
    runFor(mesh, 60_000);
    for (const name of releases) {
      deploy(mesh, name, portOf(name), action);
      watch(mesh, 90_000);
      if (name.includes('good')) good = name;
      if (name === lostAfter) cutPower(mesh.hosts[2]!);
      watch(mesh, 60_000);
      expect(imagesOf(mesh, 'web').filter((one) => one === good)).toHaveLength(3);
      expectSaved(mesh, good);
      for (const { plan } of alive(mesh).flatMap(({ engine }) => [...engine.containers.values()]))
        expect(JSON.stringify(plan)).toContain(`"${HTTP_CHECK_LABEL}":"${portOf(plan.image)}/"`);
    }
  },
);

it.each([
  ['alone', [], 'web:good-80', 9000, 9000],
  ['after an automatic rollback', ['web:bad-8000'], 'web:good-80', 9000, 9000],
  ['with a release that fails', [], 'web:bad-80', 80, 81],
])('a port that is corrected %s applies to the running tasks', (_, earlier, last, port, saved) => {
  const mesh = releaseMesh(2, { ...FLAT, image });
  deploy(mesh, 'web:good-80', 81);
  runFor(mesh, 60_000);
  for (const name of earlier) deploy(mesh, name, portOf(name), 'rollback');
  runFor(mesh, 60_000);
  deploy(mesh, last, port);
  runFor(mesh, 2_000);
  expectPorts(mesh, () => port);
  runFor(mesh, 90_000);
  expectSaved(mesh, 'web:good-80', saved);
});

const config = (byte: number) => ({
  kind: 'config' as const,
  name: 'conf',
  bytes: Uint8Array.of(byte),
  isFolder: false,
});

/** As `docker service update` does, this reads the service and writes it back. */
function editOfDocker(state: State, web: Service): Command {
  const { Spec } = structuredClone(swarmService(state, web));
  Spec.TaskTemplate.ContainerSpec.Env = ['A=1'];
  return {
    command: 'deploy',
    stack: null,
    services: [Spec],
    edit: { id: web.id, version: web.version, isRollback: false },
  };
}

it.each<[string, Command | typeof editOfDocker]>([
  ['an edit by Docker', editOfDocker],
  ['a forced update', { command: 'update', service: 'web', change: { force: true } }],
  ['a restart after a dependency', { command: 'update', service: 'db', change: { force: true } }],
  ['a new config', { command: 'setFile', file: config(2), stack: null }],
])('%s after an automatic rollback keeps the ports of the running version', (_, edit) => {
  const mesh = releaseMesh(2, { ...FLAT, image });
  const host = mesh.hosts[0]!;
  const held = () => [...stateOf(host).services.values()].find(({ name }) => name === 'web')!;
  commandOk(mesh, host, { command: 'setFile', file: config(1), stack: null });
  for (const name of ['web:good-80', 'web:bad-8000']) {
    const web = webSpec(name, portOf(name), 'rollback');
    web.Labels = { ...web.Labels, [DEPENDS_ON_LABEL]: 'db:service_started:restart' };
    web.TaskTemplate.ContainerSpec['Configs'] = [{ File: { Name: 'conf' }, ConfigName: 'conf' }];
    release(mesh, host, [spec('db', { Image: 'db:good-5432' }), web]);
    runFor(mesh, 60_000);
  }
  const before = held().generation;
  commandOk(mesh, host, typeof edit === 'function' ? edit(stateOf(host), held()) : edit);
  watch(mesh, 60_000);
  expect(held().generation).not.toBe(before);
  if (edit === editOfDocker)
    expect(swarmService(stateOf(host), held()).PreviousSpec?.EndpointSpec?.Ports).toMatchObject([
      { TargetPort: 80 },
    ]);
});

it.each([
  ['another tag', 'reg.test/shop:next'],
  ['the same tag', TAG],
])('an automatic update after a failed release of %s (%s) gets the port of the returned one', (_, failed) => {
  const appOn = (TargetPort: number, Image = TAG): ServiceSpec => ({
    ...app(undefined, {}, { Image }),
    UpdateConfig: { Order: 'start-first', FailureAction: 'rollback' },
    EndpointSpec: { Ports: [{ PublishedPort: 8080, TargetPort }] },
  });
  const story = shop([appOn(80)], 2, FLAT);
  const held = () => [...story.state().services.values()][0]!;
  story.registry.isDown = true;
  const tags = { [failed]: { digest: digest('b') } };
  commandOk(story.mesh, story.mesh.hosts[0]!, { ...deployOf([appOn(8000, failed)], 'b'), tags });
  story.until(() => held().back !== undefined, 600_000);
  Object.assign(story.registry, { has: '2', isDown: false });
  story.until(() => story.runs('app') === '22', 600_000);
  expect(held().spec.EndpointSpec?.Ports).toMatchObject([{ TargetPort: 80 }]);
});

it('an automatic update keeps the running port if the failed release had the same image', () => {
  const appOn = (TargetPort: number): ServiceSpec => ({
    ...app(undefined, {}, { Env: [`PORT=${TargetPort}`] }),
    UpdateConfig: { Order: 'start-first', FailureAction: 'rollback' },
    EndpointSpec: { Ports: [{ PublishedPort: 8080, TargetPort }] },
  });
  let isFailing = false;
  const story = shop([appOn(80)], 2, { ...FLAT, image: () => (isFailing ? { healthyMs: null } : {}) });
  const held = () => [...story.state().services.values()][0]!;
  story.registry.isDown = true;
  isFailing = true;
  story.deploy([appOn(8000)], '1');
  story.until(() => held().back !== undefined, 600_000);
  isFailing = false;
  Object.assign(story.registry, { has: '2', isDown: false });
  story.until(() => story.runs('app') === '22', 600_000);
  expect(held().spec.EndpointSpec?.Ports).toMatchObject([{ TargetPort: 80 }]);
});
