/** Versions of a secret that changes while a host is away (rule O3). */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { hostState } from '../../../protocol/membership/verdict/view.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { allFileVersions } from '../../../protocol/model/objects/files/versions.ts';
import type { Host } from '../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../mesh/scenario.ts';

const TUNABLES = { tunables: { collectEveryMs: 5_000 } };

function set(mesh: Mesh, host: Host, text: string): void {
  const bytes = Uint8Array.from(text, (letter) => letter.charCodeAt(0));
  command(mesh, host, {
    command: 'setFile',
    file: { kind: 'secret', name: 'key', bytes, isFolder: false },
    stack: null,
  });
  runFor(mesh, 100);
}

const contentsOn = (host: Host): string[] =>
  allFileVersions(stateOf(host).table).map(({ id }) =>
    String.fromCharCode(...(readFileContent(stateOf(host), id)?.bytes ?? [])),
  );

const user = (name: string, host: string, more: Partial<ServiceSpec> = {}): ServiceSpec =>
  serviceSpec(name, 1, {
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1', Secrets: [{ File: { Name: 'key' }, SecretName: 'key' }] },
      Placement: { Constraints: [`node.hostname==${host}`] },
    },
    ...more,
  });

function cutOff(mesh: Mesh, away: Host): void {
  const others = mesh.hosts.filter((host) => host !== away);
  split(mesh, others, [away]);
  runUntilTrue(mesh, 30_000, () => others.every((host) => hostState(stateOf(host), away.id) === 'failed'));
  runFor(mesh, 2_000);
}

it('keeps few of a thousand contents, and among them the one that the absent host has begun to use', () => {
  const mesh = readyMesh(3, TUNABLES);
  const [first, second, away] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  set(mesh, first, 'before');
  cutOff(mesh, away);
  deploy(mesh, away, user('late', 'h1'));
  for (let change = 1; change <= 1_000; change++) set(mesh, change % 2 ? first : second, `${change}`);
  runFor(mesh, 15_000);
  for (const host of [first, second]) expect(contentsOn(host)).toEqual(['1000', 'before']);
  heal(mesh);
  runUntilTrue(mesh, 60_000, () => runningOn(first).length === 1);
  expect(contentsOn(away)).toEqual(['1000', 'before']);
});

it('keeps what a rollback, a job and a task that was never replaced need', () => {
  const mesh = readyMesh(2, TUNABLES);
  const [first, away] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  cutOff(mesh, away);
  set(mesh, first, 'of the job');
  deploy(mesh, first, user('job', 'h2', { Mode: { ReplicatedJob: { TotalCompletions: 1 } } }));
  set(mesh, first, 'of the task');
  deploy(mesh, first, user('web', 'h1'));
  runUntilTrue(mesh, 20_000, () => runningOn(first).length === 1);
  const [task] = runningOn(first);
  // No host takes the new tasks, so the old one stays.
  const spec = user('web', 'nowhere');
  deploy(mesh, first, spec);
  for (let change = 1; change <= 30; change++) set(mesh, first, `${change}`);
  runFor(mesh, 15_000);
  expect(runningOn(first)).toEqual([task]);
  expect(contentsOn(first)).toEqual([
    ...Array.from({ length: 11 }, (_, at) => `${30 - at}`),
    'of the task',
    'of the job',
  ]);
  commandOk(mesh, first, { command: 'rollback', service: 'web' });
  commandOk(mesh, first, { command: 'removeServices', services: ['web'] });
  heal(mesh);
  runUntilTrue(mesh, 60_000, () => away.engine.started.length === 1);
});

it('keeps a version that a third host may have carried to the absent one', () => {
  const mesh = readyMesh(3, TUNABLES);
  const [first, carrier, away] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  cutOff(mesh, away);
  set(mesh, first, 'carried');
  heal(mesh);
  split(mesh, [first], [carrier, away]);
  runUntilTrue(mesh, 60_000, () => contentsOn(away).includes('carried'));
  deploy(mesh, away, user('late', 'h1'));
  set(mesh, first, 'last');
  runFor(mesh, 20_000);
  heal(mesh);
  atRest(mesh, 60_000);
  expect(runningOn(first)).toHaveLength(1);
});
