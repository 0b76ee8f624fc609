import { describe, expect, it } from 'vitest';
import type { ServiceSpec, ServiceSpecPatch } from '../../../../protocol/base/contract/spec.ts';
import type { CommandResult } from '../../../../protocol/base/effect.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import {
  command,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, starts } from '../scenario.ts';

const port = (PublishedPort: number) => ({
  Ports: [{ TargetPort: 80, PublishedPort, PublishMode: 'host' as const }],
});

const first: ServiceSpec = serviceSpec('web', 2, {
  TaskTemplate: { ContainerSpec: { Image: 'web:1', Env: ['A=1', 'B=2'] } },
  EndpointSpec: port(8080),
});

function meshWithWeb(): Mesh {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), first);
  atRest(mesh, 5_000);
  return mesh;
}

/** Runs a command on a host and returns its answer. */
function answered(mesh: Mesh, host: number, what: Command): CommandResult {
  const answer = command(mesh, hostOf(mesh, host), what);
  runUntilTrue(mesh, 2_000, () => answer.result !== null);
  return answer.result!;
}

const change = (mesh: Mesh, host: number, what: ServiceSpecPatch): CommandResult =>
  answered(mesh, host, { command: 'update', service: 'web', change: what });

const rollback = (mesh: Mesh, host: number): CommandResult =>
  answered(mesh, host, { command: 'rollback', service: 'web' });

const serviceOn = (mesh: Mesh, host: number) => [...stateOf(hostOf(mesh, host)).services.values()][0]!;

describe('an update of a service', () => {
  it('changes image and variables from any host, and replaces each container once', () => {
    const mesh = meshWithWeb();
    expect(change(mesh, 2, { image: 'web:2', envAdd: ['B=3', 'C=4'], envRemove: ['A'] })).toMatchObject({
      ok: true,
      data: { result: 'updated', changed: ['TaskTemplate'] },
    });
    atRest(mesh, 30_000);
    expect(serviceOn(mesh, 3).spec.TaskTemplate.ContainerSpec).toMatchObject({
      Image: 'web:2',
      Env: ['B=3', 'C=4'],
    });
    expect(starts(mesh)).toBe(4);
  });

  it('replaces no container without a change, and all of them with `force`', () => {
    const mesh = meshWithWeb();
    const before = idsOf(mesh);
    expect(change(mesh, 1, { image: 'web:1', replicas: 2 })).toMatchObject({ data: { result: 'unchanged' } });
    atRest(mesh, 5_000);
    expect(idsOf(mesh)).toEqual(before);
    change(mesh, 1, { force: true });
    atRest(mesh, 30_000);
    expect(idsOf(mesh).filter((id) => before.includes(id))).toEqual([]);
  });

  it('is refused if it names an older version (rule R4)', () => {
    const mesh = meshWithWeb();
    const { version } = serviceOn(mesh, 1);
    expect(change(mesh, 1, { replicas: 3, version })).toMatchObject({ ok: true });
    const late = change(mesh, 1, { replicas: 4, version });
    expect(late).toMatchObject({ ok: false, failure: { code: 'STALE_VERSION' } });
    expect(serviceOn(mesh, 1).spec.Mode?.Replicated?.Replicas).toBe(3);
  });

  it('changes nothing if its result is invalid', () => {
    const mesh = meshWithWeb();
    expect(change(mesh, 1, { image: '', replicas: 5 })).toMatchObject({ ok: false });
    expect(serviceOn(mesh, 1).spec.Mode?.Replicated?.Replicas).toBe(2);
  });
});

describe('a rollback', () => {
  it('restores image and container settings from any host, and keeps the rest', () => {
    const mesh = meshWithWeb();
    deploy(mesh, hostOf(mesh, 1), {
      ...first,
      TaskTemplate: { ContainerSpec: { Image: 'web:2' } },
      EndpointSpec: port(9090),
    });
    atRest(mesh, 30_000);
    change(mesh, 2, { replicas: 3 });
    atRest(mesh, 30_000);
    expect(rollback(mesh, 3)).toMatchObject({ ok: true, data: { result: 'updated' } });
    atRest(mesh, 30_000);
    const { spec } = serviceOn(mesh, 1);
    expect(spec.TaskTemplate).toEqual(first.TaskTemplate);
    expect(spec.EndpointSpec).toEqual(first.EndpointSpec);
    expect(spec.Mode?.Replicated?.Replicas).toBe(3);
  });

  it('is undone by a second one', () => {
    const mesh = meshWithWeb();
    change(mesh, 1, { image: 'web:2' });
    rollback(mesh, 1);
    rollback(mesh, 1);
    expect(serviceOn(mesh, 1).spec.TaskTemplate.ContainerSpec.Image).toBe('web:2');
  });

  it('fails if there is no earlier version', () => {
    expect(rollback(meshWithWeb(), 1)).toMatchObject({ ok: false, failure: { code: 'BAD_REQUEST' } });
  });
});

it('the last number of replicas wins, also if its host had not heard of the one before', () => {
  const mesh = meshWithWeb();
  const [a, b, c] = mesh.hosts;
  split(mesh, [a!, b!], [c!]);
  runFor(mesh, 1_000);
  command(mesh, c!, { command: 'scale', service: 'web', replicas: 5 });
  runFor(mesh, 1_000);
  command(mesh, a!, { command: 'scale', service: 'web', replicas: 2 });
  runFor(mesh, 1_000);
  heal(mesh);
  atRest(mesh, 60_000);
  expect(serviceOn(mesh, 3).spec.Mode).toEqual({ Replicated: { Replicas: 2 } });
});
