/**
 * A new specification is refused if it has a key that shoal does not apply. A service stored with such a key
 * stays usable.
 */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { checkSpec } from '../../../protocol/model/services/check.ts';
import {
  command,
  commandOk,
  deploy,
  type Mesh,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../mesh/scenario.ts';

const SECOND = 1e9;
const web = (container: object = {}, task: object = {}, service: object = {}): unknown => ({
  Name: 'web',
  TaskTemplate: { ContainerSpec: { Image: 'web:1', ...container }, ...task },
  ...service,
});
const whyNot = (spec: unknown): string | undefined => (checkSpec(spec) as { why?: string }).why;

/** Specifications that several clients send for a service without special options. */
const FORMS: Record<string, unknown> = {
  'docker service create': web(
    { Init: false, DNSConfig: {} },
    { Resources: { Limits: {}, Reservations: {} }, Placement: {}, ForceUpdate: 0 },
    { Labels: {}, Mode: { Replicated: {} }, EndpointSpec: { Mode: 'vip' } },
  ),
  'docker service create, of an image that a registry knows': web(
    {},
    { Placement: { Platforms: [{ Architecture: 'amd64', OS: 'linux' }, { OS: 'linux' }] } },
  ),
  'docker stack deploy': web(
    { Privileges: { CredentialSpec: null, SELinuxContext: null, NoNewPrivileges: false } },
    { Resources: {}, Networks: [{ Target: 'shop_default', Aliases: ['web'] }], ForceUpdate: 0 },
    { Mode: { Global: {} }, EndpointSpec: {} },
  ),
  'docker service update, after a look with all defaults': web(
    { StopGracePeriod: 10 * SECOND, DNSConfig: {}, Isolation: 'default' },
    {
      RestartPolicy: { Condition: 'any', Delay: 5 * SECOND, MaxAttempts: 0 },
      Runtime: 'container',
    },
    {
      UpdateConfig: {
        ...{ Parallelism: 1, FailureAction: 'pause', Monitor: 5 * SECOND },
        ...{ MaxFailureRatio: 0, Order: 'stop-first' },
      },
      RollbackConfig: { Parallelism: 1, Order: 'stop-first' },
    },
  ),
  'null for all that is empty': web(
    {
      ...{
        Command: null,
        Args: null,
        Env: null,
        Labels: null,
        Healthcheck: null,
        Init: null,
        Privileges: null,
      },
      ...{ StopGracePeriod: null, Hostname: null, Ulimits: null, DNSConfig: null },
    },
    {
      Resources: null,
      RestartPolicy: null,
      Placement: null,
      Networks: null,
      ForceUpdate: null,
      LogDriver: null,
    },
    {
      Labels: null,
      Mode: null,
      Networks: null,
      EndpointSpec: null,
      UpdateConfig: null,
      RollbackConfig: null,
    },
  ),
  'a web page with a field for everything': web(
    {
      ...{ Command: null, Args: null, Env: [], Dir: '', User: '', Labels: {}, Hostname: '', TTY: false },
      ...{ Mounts: [], Secrets: [], Configs: [], Hosts: [], CapabilityDrop: null, Sysctls: {} },
    },
    { LogDriver: { Name: '', Options: {} }, Placement: { Constraints: null, Preferences: [] } },
    { UpdateConfig: { Parallelism: 1, Delay: 0 }, EndpointSpec: { Mode: 'dnsrr', Ports: [] } },
  ),
};

describe('a new specification', () => {
  it.each(Object.entries(FORMS))('is accepted with empty and default values: %s', (_, spec) => {
    expect(checkSpec(spec)).toHaveProperty('spec');
  });

  it.each(Object.entries(FORMS))('runs, and changes nothing when it is deployed again: %s', (_, spec) => {
    const mesh = readyMesh(1);
    const again = () => deploy(mesh, hostOf(mesh, 1), spec as ServiceSpec).result;
    again();
    atRest(mesh, 10_000);
    expect(runningOn(hostOf(mesh, 1))).toHaveLength(1);
    expect(again()).toMatchObject({ data: [{ result: 'unchanged' }] });
  });

  it('gets one replica if it names no number', () => {
    const checked = checkSpec(FORMS['docker service create']);
    expect(checked).toMatchObject({ spec: { Mode: { Replicated: { Replicas: 1 } } } });
  });

  it.each([
    [web({ Colour: 5 }), 'TaskTemplate.ContainerSpec.Colour'],
    [web({ Healthcheck: { Test: ['NONE'], Tries: 2 } }), 'TaskTemplate.ContainerSpec.Healthcheck.Tries'],
    [web({ Privileges: { CredentialSpec: { File: 'x' } } }), 'Privileges.CredentialSpec.File'],
    [web({}, { Resources: { Limits: { Gold: 1 } } }), 'TaskTemplate.Resources.Limits.Gold'],
    [
      web({}, { Networks: [{ Target: 'a', DriverOpts: { a: 'b' } }] }),
      'TaskTemplate.Networks[0].DriverOpts.a',
    ],
    [web({}, {}, { UpdateConfig: { Speed: 2 } }), 'UpdateConfig.Speed'],
    [web({}, {}, { Mode: { Solo: { Hosts: 1 } } }), 'Mode.Solo.Hosts'],
    [web({}, {}, { Sidecar: 'x' }), 'Sidecar'],
  ])('is refused for a key that shoal does not apply, and the message has its path (%#)', (spec, path) => {
    expect(whyNot(spec)).toMatch(/^service web: [^\n]+$/);
    expect(whyNot(spec)).toContain(`${path} is not supported`);
  });

  it('is refused for a resolver without an address', () => {
    expect(whyNot(web({ DNSConfig: { Nameservers: ['resolver'] } }))).toContain(
      'DNSConfig.Nameservers[0]: expected the address of a DNS server',
    );
  });

  it('is refused for a wrong way to update it', () => {
    expect(whyNot(web({}, {}, { RollbackConfig: { FailureAction: 'rollback' } }))).toBe(
      'service specification: RollbackConfig.FailureAction: expected one of pause, continue',
    );
  });
});

describe('a service that was stored with an unsupported key', () => {
  const plain = serviceSpec('web', 1);
  const old = serviceSpec('web', 1, { TaskTemplate: { ContainerSpec: { Image: 'web:1', Colour: 5 } } });
  const deployed = (spec: ServiceSpec, exact: boolean): Command => ({
    ...{ command: 'deploy', stack: null, services: [spec], exact },
  });
  const specOn = (mesh: Mesh) => [...stateOf(hostOf(mesh, 2)).services.values()][0]!.spec;

  /** Deploys the service as `shoal restore` does, which accepts whatever a backup contains. */
  const meshWithOld = (): Mesh => {
    const mesh = readyMesh(2);
    commandOk(mesh, hostOf(mesh, 1), deployed(old, true));
    atRest(mesh, 10_000);
    return mesh;
  };

  it('runs, and keeps the key when it is scaled, updated and rolled back', () => {
    const mesh = meshWithOld();
    const first = hostOf(mesh, 1);
    commandOk(mesh, first, { command: 'scale', service: 'web', replicas: 2 });
    commandOk(mesh, first, { command: 'update', service: 'web', change: { image: 'web:2' } });
    commandOk(mesh, first, { command: 'rollback', service: 'web' });
    atRest(mesh, 30_000);
    expect(specOn(mesh)).toMatchObject({ ...old, Mode: { Replicated: { Replicas: 2 } } });
  });

  it('can be deployed again only without the key', () => {
    const mesh = meshWithOld();
    const refused = command(mesh, hostOf(mesh, 2), deployed(old, false));
    runUntilTrue(mesh, 2_000, () => refused.result !== null);
    const message = expect.stringContaining('TaskTemplate.ContainerSpec.Colour is not supported');
    expect(refused.result).toMatchObject({ ok: false, failure: { code: 'BAD_SPEC', message } });
    commandOk(mesh, hostOf(mesh, 1), deployed(plain, false));
    atRest(mesh, 30_000);
    expect(specOn(mesh).TaskTemplate).toEqual(plain.TaskTemplate);
  });
});
