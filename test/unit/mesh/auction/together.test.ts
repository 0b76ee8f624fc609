/** Tasks that live together on one host (rule C40). */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { dryRunDeploy } from '../../../../protocol/control/commands/dry-run.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { answered } from '../../../../sim/checks/truth.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { die } from '../../../../sim/engine/hands.ts';
import { cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { ofKind, told } from '../findings.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const joining = (name: string, joins: string, over: Partial<ServiceSpec> = {}, Image = name): ServiceSpec =>
  serviceSpec(name, 1, {
    TaskTemplate: { ContainerSpec: { Image, Labels: { 'shoal.joins': joins } } },
    ...over,
  });

const port = (PublishedPort: number): Partial<ServiceSpec> => ({
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort, PublishMode: 'host' }] },
});

const nameOf = (container: string): string => container.split('.')[0] ?? '';

/** The services whose containers run on each host. */
const places = (mesh: Mesh): Record<string, string[]> =>
  Object.fromEntries(
    mesh.hosts.map((host) => [
      host.name,
      running(host.engine)
        .map(({ name }) => nameOf(name))
        .sort(),
    ]),
  );

const hostsOf = (mesh: Mesh, service: string): Host[] =>
  mesh.hosts.filter((host) => running(host.engine).some(({ name }) => nameOf(name) === service));

function joinedOn(host: Host, service: string): string | undefined {
  return running(host.engine).find(({ name }) => nameOf(name) === service)?.joined;
}

it('runs them on one host, which also suits those that follow', () => {
  const mesh = readyMesh(3);
  for (const index of [1, 2])
    deploy(mesh, hostOf(mesh, index), serviceSpec(`other${index}`, 1, port(80 + index)));
  atRest(mesh, 10_000);
  deploy(mesh, hostOf(mesh, 1), joining('web', 'volumes=app', port(81)));
  deploy(mesh, hostOf(mesh, 2), joining('fpm', 'volumes=app', port(82)));
  deploy(mesh, hostOf(mesh, 1), serviceSpec('app', 1));
  atRest(mesh, 15_000);
  const third = Object.entries(places(mesh)).find(([, services]) => services.includes('app'));
  expect(third?.[1]).toEqual(['app', 'fpm', 'web']);
});

it('updates the followers that it can while the update of their leaders is paused', () => {
  const mesh = readyMesh(3);
  const spec = (name: string, TaskTemplate: ServiceSpec['TaskTemplate']): ServiceSpec =>
    serviceSpec(name, 3, { TaskTemplate, EndpointSpec: {} });
  const client = (Image: string, Constraints: string[]): ServiceSpec =>
    spec('client', {
      ContainerSpec: { Image, Labels: { 'shoal.joins': 'network=vpn' } },
      Placement: { Constraints },
    });
  deploy(mesh, hostOf(mesh, 1), spec('vpn', { ContainerSpec: { Image: 'vpn:1' } }));
  deploy(mesh, hostOf(mesh, 1), client('client:1', []));
  atRest(mesh, 10_000);
  for (const { engine } of mesh.hosts) engine.world.image = (name) => ({ missing: name === 'vpn:2' });
  deploy(mesh, hostOf(mesh, 1), {
    ...spec('vpn', { ContainerSpec: { Image: 'vpn:2' } }),
    UpdateConfig: { FailureAction: 'pause', Order: 'start-first' },
  });
  runFor(mesh, 30_000);
  const last = mesh.hosts.find(({ engine }) => running(engine).some(({ name }) => name.startsWith('vpn.3')))!;
  deploy(mesh, hostOf(mesh, 1), client('client:2', [`node.hostname==${last.name}`]));
  runFor(mesh, 30_000);
  const images = running(last.engine).map(({ name }) => last.engine.containers.get(name)!.plan.image);
  expect(images).toContain('client:2');
});

it('moves them together when their host is lost', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('vpn', 1));
  deploy(mesh, hostOf(mesh, 1), joining('client', 'network=vpn pid=vpn'));
  atRest(mesh, 10_000);
  const [home, ...others] = hostsOf(mesh, 'vpn');
  expect(others).toEqual([]);
  expect(hostsOf(mesh, 'client')).toEqual([home]);
  cutPower(home!);
  runFor(mesh, 15_000);
  const [next] = hostsOf(mesh, 'vpn').filter((host) => host !== home);
  expect(hostsOf(mesh, 'client').filter((host) => host !== home)).toEqual([next]);
});

it('gives a task a new container when the one that it has joined was replaced', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('vpn', 1));
  deploy(mesh, hostOf(mesh, 1), joining('client', 'network=vpn'));
  atRest(mesh, 10_000);
  const [home] = hostsOf(mesh, 'vpn');
  const before = joinedOn(home!, 'client');
  deploy(
    mesh,
    hostOf(mesh, 2),
    serviceSpec('vpn', 1, { TaskTemplate: { ContainerSpec: { Image: 'vpn:2' } } }),
  );
  atRest(mesh, 20_000);
  expect(hostsOf(mesh, 'client')).toEqual(hostsOf(mesh, 'vpn'));
  const [now] = hostsOf(mesh, 'vpn');
  expect(joinedOn(now!, 'client')).not.toBe(before);
  expect(joinedOn(now!, 'client')).toBe(
    running(now!.engine).find(({ name }) => nameOf(name) === 'vpn')?.name,
  );
});

it('leads the name of a sidecar to the overlay address of the container that it has joined', () => {
  const mesh = readyMesh(2, { range: parseAddressRange('10.208.0.0/21')! });
  deploy(mesh, hostOf(mesh, 1), joining('client', 'network=vpn'));
  for (const Image of ['vpn:1', 'vpn:2']) {
    deploy(mesh, hostOf(mesh, 1), serviceSpec('vpn', 1, { TaskTemplate: { ContainerSpec: { Image } } }));
    atRest(mesh, 30_000, 5_000);
    const [home] = hostsOf(mesh, 'vpn');
    const vpn = running(home!.engine).find(({ name }) => nameOf(name) === 'vpn');
    for (const host of mesh.hosts) {
      const tasks = answered(host).flatMap(({ service, task }) => (service.name === 'client' ? task : []));
      expect(tasks).toMatchObject([{ containerAddress: vpn?.address, flat: true }]);
    }
  }
});

it('does not lead the name of a sidecar to its host while the container that it has joined is down', () => {
  const mesh = readyMesh(1, { range: parseAddressRange('10.208.0.0/21')! });
  const host = hostOf(mesh, 1);
  const TaskTemplate = { ContainerSpec: { Image: 'vpn' }, RestartPolicy: { Condition: 'none' } } as const;
  deploy(mesh, host, serviceSpec('vpn', 1, { TaskTemplate }));
  deploy(mesh, host, joining('client', 'network=vpn'));
  atRest(mesh, 10_000);
  const vpn = running(host.engine).find(({ name }) => nameOf(name) === 'vpn');
  die(host.engine, vpn!.name, 1);
  killAgent(host);
  startAgent(host);
  runFor(mesh, 15_000);
  expect(places(mesh)).toEqual({ h1: ['client'] });
  expect(answered(host)).toMatchObject([{ task: { containerAddress: vpn?.address, flat: true } }]);
});

it('keeps each replica with the one of its number', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('app', 3));
  deploy(mesh, hostOf(mesh, 1), {
    ...joining('web', 'volumes=app:ro'),
    Mode: { Replicated: { Replicas: 3 } },
  });
  atRest(mesh, 15_000);
  expect(Object.values(places(mesh))).toEqual([
    ['app', 'web'],
    ['app', 'web'],
    ['app', 'web'],
  ]);
});

it('moves them together from a drained host, and stops none before', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('app', 1));
  deploy(mesh, hostOf(mesh, 1), joining('web', 'network=app'));
  atRest(mesh, 10_000);
  const [home] = hostsOf(mesh, 'app');
  commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: home!.name, availability: 'drain' });
  for (let step = 0; step < 200; step++) {
    runFor(mesh, 50);
    expect(hostsOf(mesh, 'web')).not.toEqual([]);
  }
  atRest(mesh, 10_000);
  expect(hostsOf(mesh, 'web')).toEqual(hostsOf(mesh, 'app'));
  expect(hostsOf(mesh, 'web')).not.toContain(home);
});

it('shows in a dry run that they would run on one host, and in `ps` what a task waits for', () => {
  const mesh = readyMesh(3, { image: (name) => (name === 'app' ? { pullMs: 60_000 } : {}) });
  const state = stateOf(hostOf(mesh, 1));
  const services = [
    joining('web', 'volumes=app'),
    joining('fpm', 'volumes=app'),
    serviceSpec('app', 1, {
      TaskTemplate: { ContainerSpec: { Image: 'app' } },
    }),
  ];
  const plans = dryRunDeploy(state, { command: 'deploy', stack: null, services });
  if ('code' in plans) throw new Error(plans.message);
  const planned = plans.flatMap(({ tasks }) => tasks);
  expect(new Set(planned.map(({ to }) => to)).size).toBe(1);
  expect(planned.map(({ why }) => why)).toEqual([null, null, null]);
  deploy(mesh, hostOf(mesh, 1), ...services);
  runFor(mesh, 5_000);
  const web = [...state.services.values()].find(({ name }) => name === 'web');
  expect(serviceTasks(state, web!).map(({ message }) => message)).toEqual(['waiting for app to start']);
});

it('lets a service that only brings files end, and run again where its tasks go', () => {
  const image = (name: string) => (name === 'files' ? { exitMs: 200, exitCode: 0 } : {});
  const mesh = readyMesh(3, { image });
  const files = serviceSpec('files', 1, {
    TaskTemplate: { ContainerSpec: { Image: 'files' }, RestartPolicy: { Condition: 'on-failure' } },
  });
  deploy(mesh, hostOf(mesh, 1), files, joining('web', 'volumes=files'));
  runFor(mesh, 10_000);
  const [home] = hostsOf(mesh, 'web');
  const startsOf = (host: Host): number =>
    host.engine.started.filter(({ name }) => nameOf(name) === 'files').length;
  expect(mesh.hosts.map(startsOf).toSorted()).toEqual([0, 0, 1]);
  expect(startsOf(home!)).toBe(1);
  cutPower(home!);
  runFor(mesh, 20_000);
  const [next] = hostsOf(mesh, 'web').filter((host) => host !== home);
  expect(startsOf(next!)).toBe(1);
});

it.each([
  [
    'that join each other',
    [joining('vpn', 'network=client'), joining('client', 'network=vpn')],
    ofKind('start-order', 'vpn -> client -> vpn'),
  ],
  [
    'that join a name no service can have',
    [joining('client', `network=${'a'.repeat(64)}`)],
    /network=shop_vpn/,
  ],
])('a deploy of services %s is refused', (_what, services, message) => {
  const mesh = readyMesh(1);
  const answer = command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services });
  runFor(mesh, 1_000);
  expect(told(Object(answer.result).failure)).toMatch(message);
});
