/**
 * Ports that are open on every host: who has one, which tasks take its connections, and who cannot run such
 * tasks.
 */
import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { PortConfig, ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { checkSpec } from '../../../../protocol/model/services/check.ts';
import { ingressPortsToOpen } from '../../../../protocol/network/overlay/ingress-ports.ts';
import { serviceInfo } from '../../../../protocol/views/queries/services.ts';
import { running } from '../../../../sim/engine/engine.ts';
import {
  command,
  deploy,
  heal,
  type Mesh,
  runFor,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const range = parseAddressRange('10.208.0.0/21')!;

const web = (name: string, replicas: number, port: Partial<PortConfig> = {}): ServiceSpec =>
  serviceSpec(name, replicas, {
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'ingress', ...port }] },
  });

const serviceIn = (mesh: Mesh, name: string) => {
  const state = stateOf(hostOf(mesh, 1));
  const service = [...state.services.values()].find((one) => one.name === name)!;
  return { ...serviceInfo(state, service), spec: service.spec };
};

/** Returns the tasks behind the first port, as each host knows them. */
const behind = (mesh: Mesh): (string[] | undefined)[] =>
  mesh.hosts.map((host) => ingressPortsToOpen(stateOf(host))?.[0]?.to);

/** Deploys a service, and returns the answer. */
function answerTo(mesh: Mesh, index: number, spec: ServiceSpec, stack: string | null = null, prune = false) {
  const answer = command(mesh, hostOf(mesh, index), { command: 'deploy', stack, services: [spec], prune });
  runFor(mesh, 1_000);
  return answer.result;
}

const addresses = (mesh: Mesh): string[] =>
  mesh.hosts.flatMap((host) => running(host.engine).flatMap(({ address }) => address ?? [])).sort();

describe('a port on every host', () => {
  it('leads to all tasks, of which one host may run several, and leaves them before they stop', () => {
    const mesh = readyMesh(2, { range });
    deploy(mesh, hostOf(mesh, 1), web('web', 4));
    atRest(mesh, 10_000);
    const all = addresses(mesh);
    expect(all).toHaveLength(4);
    expect(behind(mesh)).toEqual([all, all]);
    command(mesh, hostOf(mesh, 2), { command: 'scale', service: 'web', replicas: 1 });
    runFor(mesh, 500);
    expect(addresses(mesh)).toHaveLength(4);
    const [left] = behind(mesh);
    expect(left).toHaveLength(1);
    atRest(mesh, 20_000);
    expect(addresses(mesh)).toEqual(left);
  });

  it('is refused while another service has it, with the name of that one', () => {
    const mesh = readyMesh(2, { range });
    deploy(mesh, hostOf(mesh, 1), web('first', 1));
    runFor(mesh, 1_000);
    for (const PublishMode of ['ingress', 'host'] as const)
      expect(answerTo(mesh, 2, web('second', 1, { PublishMode }))).toMatchObject({
        failure: { message: 'service second: port 8080/tcp belongs to service first: choose another port' },
      });
    expect(answerTo(mesh, 2, web('second', 1, { Protocol: 'udp' }))).toMatchObject({ ok: true });
  });

  it('passes to the new name of a service only with --prune', () => {
    const mesh = readyMesh(1, { range });
    const as = (name: string, prune: boolean) => answerTo(mesh, 1, web(name, 1), 'shop', prune);
    as('shop_old', false);
    expect(as('shop_new', false)).toMatchObject({
      failure: {
        kind: 'ports',
        message: expect.stringMatching(/shop_old.*--prune/),
      },
    });
    expect(as('shop_new', true)).toMatchObject({ ok: true });
  });

  it('stays with the older service if both sides of a partition took it, and the other one says so', () => {
    const mesh = readyMesh(2, { range });
    split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2)]);
    runFor(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 1), web('first', 1));
    runFor(mesh, 1_000);
    deploy(mesh, hostOf(mesh, 2), web('second', 1));
    heal(mesh);
    atRest(mesh, 60_000);
    expect(serviceIn(mesh, 'second').message).toBe(
      'port 8080/tcp is already published by the older service first',
    );
    expect(serviceIn(mesh, 'first').message).toBeNull();
    expect(behind(mesh).map((to) => to?.length)).toEqual([1, 1]);
  });

  it('opens on the hosts of the tasks if there is no overlay network', () => {
    const mesh = readyMesh(2);
    deploy(mesh, hostOf(mesh, 1), web('web', 2));
    atRest(mesh, 10_000);
    expect(serviceIn(mesh, 'web').spec.EndpointSpec?.Ports).toMatchObject([{ PublishMode: 'host' }]);
  });

  it('changes to the hosts of the tasks and back with the versions of its service', () => {
    const mesh = readyMesh(2, { range });
    const modes = () =>
      serviceIn(mesh, 'web').spec.EndpointSpec?.Ports?.map(({ PublishMode }) => PublishMode);
    deploy(mesh, hostOf(mesh, 1), web('web', 1, { PublishMode: 'host' }));
    atRest(mesh, 10_000);
    deploy(mesh, hostOf(mesh, 1), web('web', 1));
    atRest(mesh, 30_000);
    expect(modes()).toEqual(['ingress']);
    for (const mode of ['host', 'ingress']) {
      command(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'web' });
      atRest(mesh, 30_000);
      expect(modes()).toEqual([mode]);
    }
  });

  it('is what Docker’s clients mean by a port without a mode', () => {
    const { EndpointSpec, ...spec } = web('web', 1);
    const Ports = EndpointSpec?.Ports?.map(({ PublishMode: _, ...port }) => port);
    expect(checkSpec({ ...spec, EndpointSpec: { Ports } })).toMatchObject({ spec: { Name: 'web' } });
  });
});
