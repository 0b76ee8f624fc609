/** Every way to change a service passes the same guards (rule C52). */
import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { DeployResult } from '../../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import {
  DEPENDS_ON_LABEL,
  DOMAINS_LABEL,
  EFFECTIVE_ACCESS_LABEL,
} from '../../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../../protocol/base/formats/spec.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { command, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { ofKind, told } from '../findings.ts';
import { AFTER_MIGRATION, releaseMesh, service } from '../releases.ts';
import { hostOf } from '../scenario.ts';

const withPort = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'ingress' }] },
});

const withContainer = (spec: ServiceSpec, more: object): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...more } },
});

const withDomain = (spec: ServiceSpec) =>
  withContainer(spec, { Labels: { [DOMAINS_LABEL]: 'shop.test:80' } });

function operators() {
  const mesh = releaseMesh(2, { range: parseAddressRange('10.208.0.0/21')! });
  const host = hostOf(mesh, 1);
  /** Gives a command, and returns its refusal or its notes. */
  function give(what: Command, waitMs = 20_000): { refusal?: string; notes?: string[] } {
    const answer = command(mesh, host, what);
    runFor(mesh, waitMs);
    if (!answer.result?.ok) return { refusal: told(answer.result) || 'no answer' };
    return {
      notes: ([answer.result.data].flat() as DeployResult[]).flatMap((one) => one?.findings ?? []).map(told),
    };
  }
  const deploy = (stack: string, services: ServiceSpec[], waitMs?: number) =>
    give({ command: 'deploy', stack, services }, waitMs);
  const imageOf = (name: string) =>
    [...stateOf(host).services.values()].find((one) => one.name === name)?.spec.TaskTemplate.ContainerSpec
      .Image;
  return { mesh, give, deploy, imageOf };
}

const ACCEPTED = { notes: expect.any(Array) };

describe.each([
  ['port', withPort, /8080\/tcp belongs to service/],
  ['domain', withDomain, /shop\.test belongs to service/],
])("another service's %s", (_what, having, taken) => {
  it('is not taken by a rollback of a service or of a stack', () => {
    const { give, deploy, imageOf } = operators();
    deploy('shop', [having(service('web:1'))]);
    deploy('shop', [service('web:2')]);
    expect(deploy('front', [having(service('proxy:1'))])).toEqual(ACCEPTED);
    expect(give({ command: 'rollback', service: 'web' }).refusal).toMatch(taken);
    expect(give({ command: 'rollbackStack', stack: 'shop' }).refusal).toMatch(taken);
    expect(imageOf('web')).toBe('web:2');
    give({ command: 'removeStack', stack: 'front' });
    expect(give({ command: 'rollback', service: 'web' })).toEqual(ACCEPTED);
    expect(imageOf('web')).toBe('web:1');
  });

  it('gets a warning in a restore, and that old fault then blocks nothing', () => {
    const { give, deploy, imageOf } = operators();
    const warned = { notes: expect.arrayContaining([expect.stringMatching(taken)]) };
    deploy('front', [having(service('proxy:1'))]);
    expect(
      give({ command: 'deploy', stack: null, services: [having(service('web:1'))], exact: true }),
    ).toEqual(warned);
    expect(deploy('shop', [having(service('web:2'))])).toEqual(warned);
    expect(give({ command: 'rollback', service: 'web' })).toEqual({ notes: [] });
    expect(imageOf('web')).toBe('web:1');
    expect(deploy('third', [having(service('app:1'))]).refusal).toMatch(taken);
  });

  it('passes to another service of the same file without a warning', () => {
    const { deploy } = operators();
    deploy('shop', [having(service('web:1'))]);
    const web = { ...service('web:2'), UpdateConfig: { FailureAction: 'rollback' as const } };
    const { notes } = deploy('shop', [web, having(service('proxy:1'))]);
    expect(notes?.filter((note) => ofKind('way-back').test(note))).toEqual([]);
  });

  it('is taken while the release that has it waits', () => {
    const { deploy, imageOf } = operators();
    deploy('shop', [service('app:1', 1, AFTER_MIGRATION), service('migrate:ok-1')]);
    deploy('shop', [having(service('app:2', 1, AFTER_MIGRATION)), service('migrate:ok-60')], 2_000);
    expect(imageOf('app')).toBe('app:1');
    expect(deploy('front', [having(service('proxy:1'))]).refusal).toMatch(taken);
  });

  it('is taken until an update can no longer roll back by itself', () => {
    const { mesh, deploy } = operators();
    const UpdateConfig = { FailureAction: 'rollback' as const };
    deploy('shop', [having(service('web:1'))]);
    deploy('shop', [{ ...service('web:slow-5'), UpdateConfig }], 1_000);
    expect(deploy('front', [having(service('proxy:1'))], 1_000).refusal).toMatch(
      ofKind('way-back', 'from web'),
    );
    runFor(mesh, 60_000);
    expect(deploy('front', [having(service('proxy:1'))])).toEqual(ACCEPTED);
  });
});

describe('an old fault', () => {
  it('does not hide a new unknown dependency', () => {
    const { give, deploy } = operators();
    const dependingOn = (...names: string[]): ServiceSpec => ({
      ...service('app:1'),
      Labels: { [DEPENDS_ON_LABEL]: names.map((name) => `${name}:service_started`).join() },
    });
    deploy('shop', [service('db:1'), dependingOn('db')]);
    expect(give({ command: 'deploy', stack: 'shop', services: [dependingOn('db')], prune: true })).toEqual(
      ACCEPTED,
    );
    expect(deploy('shop', [dependingOn('db')]).notes).toContainEqual(
      expect.stringMatching(ofKind('start-order', 'app', 'db', 'not exist')),
    );
    expect(deploy('shop', [dependingOn('db', 'cache')]).refusal).toContain('depends on cache');
  });
});

it('a private domain does not open when its service is pruned and another one has it too', () => {
  const { give, deploy } = operators();
  const withRule = {
    ...withDomain(service('admin:1')),
    Labels: { [EFFECTIVE_ACCESS_LABEL]: 'team', [STACK_LABEL]: 'shop' },
  };
  const open = withDomain(service('web:1'));
  deploy('shop', [open]);
  expect(give({ command: 'deploy', stack: null, services: [withRule], exact: true })).toEqual(ACCEPTED);
  const { refusal } = give({ command: 'deploy', stack: 'shop', services: [open], prune: true });
  expect(refusal).toMatch(ofKind('access-rules', 'shop.test', 'lose'));
});

describe('the host with the data', () => {
  const database = (image: string, host: string, replicas = 1, Source = 'data'): ServiceSpec => {
    const spec = withContainer(service(image, replicas), {
      Mounts: [{ Type: 'volume', Source, Target: '/data' }],
    });
    const Placement = { Constraints: [`node.hostname==${host}`] };
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
  };

  it('is not ruled out by a rollback', () => {
    const { give, deploy, imageOf } = operators();
    deploy('shop', [database('db:1', 'h3')]);
    deploy('shop', [database('db:2', 'h1')]);
    expect(give({ command: 'rollback', service: 'db' }).refusal).toMatch(
      ofKind('data-apart', 'data on h1', 'constraints'),
    );
    expect(imageOf('db')).toBe('db:2');
  });

  it('is not ruled out for a new replica', () => {
    const { mesh, give, deploy } = operators();
    deploy('shop', [database('db:1', 'h1', 1, 'data-{{.Task.Slot}}')]);
    const volumes = { found: { 'data-2': [hostOf(mesh, 2).id] }, silent: [] };
    expect(give({ command: 'scale', service: 'db', replicas: 2, volumes }).refusal).toMatch(/data-2 on h2/);
  });
});
