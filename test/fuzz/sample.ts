/**
 * Plays the life of a small mesh in the simulator, once. Its rows are the valid samples, and h1's disk is the
 * state that inputs meet.
 */
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { read } from '../../sim/machine/disk.ts';
import { cutPower, killAgent, startAgent } from '../../sim/machine/host.ts';
import { commandOk, createMesh, runFor, serviceSpec } from '../../sim/mesh/mesh.ts';
import { service } from '../unit/mesh/releases.ts';

/** h4 is a worker. */
export const PEERS = ['h2', 'h3', 'h4'];

const file = (kind: 'config' | 'secret', name: string): Command => ({
  command: 'setFile',
  file: { kind, name, bytes: Uint8Array.of(1, 2, 3), isFolder: false },
  stack: null,
});

const web = (Image: string): ServiceSpec =>
  serviceSpec('shop_web', 2, {
    Labels: { 'shoal.host': 'shop.example.com:80/api' },
    TaskTemplate: {
      ContainerSpec: { Image, Env: ['A=b'], Configs: [{ File: { Name: '/a.conf' }, ConfigName: 'a.conf' }] },
      Placement: {
        Constraints: ['node.hostname!=h9'],
        Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }],
      },
      Resources: { Limits: { NanoCPUs: 1e9 }, Reservations: { MemoryBytes: 1e7 } },
    },
    UpdateConfig: { Parallelism: 1, Order: 'start-first', FailureAction: 'rollback' },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
  });

const db = serviceSpec('shop_db', 1, {
  TaskTemplate: {
    ContainerSpec: {
      Image: 'db:1',
      Mounts: [{ Type: 'volume', Source: 'shop_rows', Target: '/data' }],
      Secrets: [{ File: { Name: 'password' }, SecretName: 'password' }],
    },
  },
});

const invite = (id: string): Command => ({
  command: 'recordInvite',
  invite: { id, role: 'worker', expiresAt: 2e12, uses: 1, rotation: 0, isToken: false },
});

const BEFORE: Command[] = [
  invite('first'),
  file('config', 'a.conf'),
  file('secret', 'password'),
  {
    command: 'createNetwork',
    network: { name: 'back', labels: { a: 'b' }, isInternal: false, isAttachable: true },
  },
  { command: 'putObject', type: 'encryption', name: 'overlay', value: { isOn: false } },
  { command: 'setHostLabels', host: 'h3', set: { zone: 'a' }, remove: [] },
  { command: 'deploy', stack: 'shop', services: [web('web:1'), db] },
  {
    command: 'deploy',
    stack: null,
    services: [service('migrate:1'), service('app:1', 1, 'migrate:service_started')],
  },
  { command: 'deploy', stack: null, services: [serviceSpec('each', 1, { Mode: { Global: {} } })] },
];

const AFTER: Command[] = [
  { command: 'deploy', stack: 'shop', services: [web('web:2'), db] },
  { command: 'setAvailability', host: 'h4', availability: 'drain' },
  { command: 'removeServices', services: ['app'] },
  { command: 'removeHost', host: 'h3' },
  invite('second'),
  { command: 'removeInvites', invites: ['first'] },
  { command: 'putObject', type: 'encryption', name: 'overlay', value: { isOn: true } },
];

function play() {
  const tunables = { firstTaskMs: 1_000, laterTaskMs: 500 };
  const mesh = createMesh({ hosts: 4, workers: ['h4'], range: { first: 700_416, bits: 12 }, tunables });
  const [own, operator, lost] = mesh.hosts;
  const rows = new Set<Row>();
  operator!.tap = { persist: ({ put }) => put.forEach((row) => void rows.add(row)), engine: () => undefined };
  runFor(mesh, 4_000);
  for (const host of mesh.hosts) {
    host.net.wireGuard = 'works';
    killAgent(host);
    startAgent(host);
  }
  runFor(mesh, 8_000);
  for (const order of BEFORE) commandOk(mesh, operator!, order);
  runFor(mesh, 6_000);
  const stored = { ...read(own!.disk), now: mesh.world.now, config: own!.config };
  cutPower(lost!);
  runFor(mesh, 10_000);
  for (const order of AFTER) commandOk(mesh, operator!, order);
  runFor(mesh, 6_000);
  return { stored, rows: [...rows] };
}

export const SAMPLE = play();
