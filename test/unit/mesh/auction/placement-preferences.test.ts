import { expect, it } from 'vitest';
import type { DeployResult } from '../../../../protocol/base/contract/api.ts';
import type { Placement, ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import {
  type Answer,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
} from '../../../../sim/mesh/mesh.ts';
import { finding } from '../findings.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';

const placed = (replicas: number, Placement: Placement, Image = 'web:1'): ServiceSpec =>
  serviceSpec('web', replicas, { TaskTemplate: { ContainerSpec: { Image }, Placement } });

const counts = (mesh: Mesh): number[] => mesh.hosts.map((host) => runningOn(host).length);

const resultOf = ({ result }: Answer): DeployResult | undefined =>
  result?.ok ? (result.data as DeployResult[])[0] : undefined;

it('a host runs no more replicas than max_replicas_per_node, also during an update', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), placed(4, { MaxReplicas: 1 }));
  runFor(mesh, 5_000);
  expect(counts(mesh)).toEqual([1, 1, 1]);
  deploy(mesh, hostOf(mesh, 1), placed(3, { MaxReplicas: 1 }, 'web:2'));
  atRest(mesh, 30_000);
  expect(counts(mesh)).toEqual([1, 1, 1]);
});

it('replicas are spread over the values of a label before they are spread over hosts', () => {
  const zone = ['a', 'b', 'b', 'b'];
  const mesh = readyMesh(4, { labels: (index) => ({ zone: zone[index - 1]! }) });
  const Preferences = [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }];
  deploy(mesh, hostOf(mesh, 1), placed(6, { Preferences }));
  atRest(mesh, 10_000);
  expect(counts(mesh)).toEqual([3, 1, 1, 1]);
});

it('a preferred host that cannot start the task leaves it to others', () => {
  const zone = ['a', 'b'];
  const mesh = readyMesh(2, { labels: (index) => ({ zone: zone[index - 1]! }) });
  const Preferences = [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }];
  deploy(mesh, hostOf(mesh, 1), placed(2, { Preferences }));
  atRest(mesh, 10_000);
  expect(counts(mesh)).toEqual([1, 1]);
  hostOf(mesh, 1).engine.trouble.registryDown = true;
  deploy(mesh, hostOf(mesh, 1), placed(2, { Preferences }, 'web:2'));
  runUntilTrue(mesh, 60_000, () => counts(mesh)[1] === 2);
});

it.each<[constraint: string, counts: number[]]>([
  ['node.role == manager', [1, 1]],
  ['node.role != manager', [1, 1]],
  ['Node.Role == worker', [1, 1]],
  ['node.Labels.disk == ssd', [0, 1]],
  ['node.platform.os == linux', [1, 1]],
  ['node.platform.arch != arm64', [1, 1]],
])('constraint %s', (constraint, expected) => {
  const mesh = readyMesh(2, {
    labels: (index): Record<string, string> => (index === 2 ? { disk: 'ssd' } : {}),
  });
  const spec = placed(1, { Constraints: [constraint] });
  deploy(mesh, hostOf(mesh, 1), { ...spec, Mode: { Global: {} } });
  runFor(mesh, 5_000);
  expect(counts(mesh)).toEqual(expected);
});

it('node.role means the label `role` once a host has it', () => {
  const mesh = readyMesh(2, {
    labels: (index): Record<string, string> => (index === 2 ? { role: 'worker' } : {}),
  });
  const global = { Mode: { Global: {} } };
  deploy(mesh, hostOf(mesh, 1), { ...placed(1, { Constraints: ['node.role==worker'] }), ...global });
  runFor(mesh, 5_000);
  expect(counts(mesh)).toEqual([0, 1]);
});

it('a constraint that no host meets is said at the deploy', () => {
  const mesh = readyMesh(2);
  const answer = deploy(mesh, hostOf(mesh, 1), placed(1, { Constraints: ['node.labels.gpu==yes'] }));
  expect(resultOf(answer)?.findings).toEqual([finding('unmet-constraint', /web.*gpu=yes/)]);
});

it('an order that cannot be had is said at the deploy', () => {
  const spec = serviceSpec('web', 1, {
    UpdateConfig: { Order: 'start-first' },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80, PublishMode: 'host' }] },
  });
  const mesh = readyMesh(1);
  expect(resultOf(deploy(mesh, hostOf(mesh, 1), spec))?.findings).toEqual([finding('stops-first', 'web')]);
});
