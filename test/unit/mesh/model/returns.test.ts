import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { serviceInfo } from '../../../../protocol/views/queries/services.ts';
import type { ImageModel } from '../../../../sim/engine/engine.ts';
import { killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';

const image = (name: string): Partial<ImageModel> => (name === 'db:bad' ? { exitMs: 500, exitCode: 1 } : {});

const infoOf = (mesh: Mesh) => {
  const state = stateOf(hostOf(mesh, 1));
  const [service] = state.services.values();
  return serviceInfo(state, service!);
};

const FORMS: Record<string, (Image: string) => ServiceSpec> = {
  'with volumes': (Image) =>
    serviceSpec('db', 2, {
      TaskTemplate: {
        ContainerSpec: { Image, Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
      },
    }),
  'on every host': (Image) =>
    serviceSpec('db', 1, { Mode: { Global: {} }, TaskTemplate: { ContainerSpec: { Image } } }),
  'with a fixed port': (Image) =>
    serviceSpec('db', 2, {
      TaskTemplate: { ContainerSpec: { Image } },
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] },
    }),
  'whose old tasks all ended first': (Image) =>
    serviceSpec('db', 3, {
      TaskTemplate: { ContainerSpec: { Image } },
      UpdateConfig: { FailureAction: 'rollback', Parallelism: 0, Order: 'stop-first' },
      RollbackConfig: { Parallelism: 0 },
    }),
};

it.each(Object.entries(FORMS))('a service %s goes back, and can be updated afterwards', (_, form) => {
  const mesh = readyMesh(3, { image });
  const spec = (Image: string): ServiceSpec => ({
    UpdateConfig: { FailureAction: 'rollback' },
    ...form(Image),
  });
  deploy(mesh, hostOf(mesh, 1), spec('db:1'));
  atRest(mesh, 20_000);
  const tasks = mesh.hosts.flatMap(runningOn).length;
  deploy(mesh, hostOf(mesh, 2), spec('db:bad'));
  runUntilTrue(mesh, 120_000, () => infoOf(mesh).wentBack === true && infoOf(mesh).update === null);
  atRest(mesh, 60_000);
  expect(mesh.hosts.flatMap(runningOn)).toHaveLength(tasks);
  expect(infoOf(mesh)).toMatchObject({ image: 'db:1', running: tasks });
  const told = mesh.hosts.flatMap((host) => host.agent?.process.events ?? []);
  // Every host tells this event under one id, so readers see it once.
  const events = new Map(
    told.filter(({ kind }) => kind === 'service.rolled-back').map((one) => [one.id, one]),
  );
  expect([...events.values()].map(({ text }) => text)).toEqual([
    expect.stringMatching(
      /^service db is rolling back to the previous version: db\.\w+ on h\d: exited with code 1/,
    ),
  ]);
  deploy(mesh, hostOf(mesh, 3), spec('db:2'));
  runUntilTrue(mesh, 120_000, () => infoOf(mesh).image === 'db:2' && infoOf(mesh).update === null);
  atRest(mesh, 60_000);
  expect(infoOf(mesh)).toMatchObject({ wentBack: false, running: tasks });
});

it('a service that went back keeps its former version when it is scaled, and when agents restart', () => {
  const mesh = readyMesh(2, { image });
  const spec = (Image: string): ServiceSpec =>
    serviceSpec('db', 1, {
      TaskTemplate: { ContainerSpec: { Image } },
      UpdateConfig: { FailureAction: 'rollback' },
    });
  deploy(mesh, hostOf(mesh, 1), spec('db:1'));
  atRest(mesh, 20_000);
  deploy(mesh, hostOf(mesh, 1), spec('db:bad'));
  runUntilTrue(mesh, 60_000, () => infoOf(mesh).wentBack === true);
  command(mesh, hostOf(mesh, 2), { command: 'scale', service: 'db', replicas: 3 });
  runFor(mesh, 1_000);
  atRest(mesh, 30_000);
  for (const host of mesh.hosts) killAgent(host);
  for (const host of mesh.hosts) startAgent(host);
  atRest(mesh, 30_000);
  expect(infoOf(mesh)).toMatchObject({ image: 'db:1', running: 3, wentBack: true });
});
