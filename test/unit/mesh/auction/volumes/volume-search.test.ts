/**
 * Volumes that exist before shoal knows them, as those of `docker compose`: a task must find their data
 * (rule D3).
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../../../protocol/base/input.ts';
import { volumesToFind } from '../../../../../protocol/model/volumes/search.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import { cutPower } from '../../../../../sim/machine/host.ts';
import { command, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { finding } from '../../findings.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const using = (name: string, replicas = 1): ServiceSpec =>
  serviceSpec(name, replicas, {
    TaskTemplate: {
      ContainerSpec: { Image: 'db:1', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
    },
  });
const db = using('db');
const deployOf = (...services: ServiceSpec[]) => ({ command: 'deploy', stack: null, services }) as const;

/** Answer of the first host. */
function answerTo(mesh: Mesh, wanted: Command): unknown {
  const asked = command(mesh, hostOf(mesh, 1), wanted);
  runFor(mesh, 1_000);
  return asked.result;
}

it('a task starts where its volume exists already, and nowhere else when that host is lost', () => {
  const mesh = readyMesh(3);
  const [asked, other, primary] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
  primary.engine.volumes.set('data', 0);
  const volumes = { found: { data: [primary.id] }, silent: [other.id] };
  expect(answerTo(mesh, { ...deployOf(db), volumes })).toMatchObject({
    ok: true,
    data: [{ notes: [] }],
  });
  atRest(mesh, 8_000);
  expect(running(primary.engine)).toHaveLength(1);
  cutPower(primary);
  runFor(mesh, 60_000);
  expect(mesh.hosts.flatMap(({ engine }) => running(engine))).toEqual([]);
  expect([...asked.engine.volumes.keys(), ...other.engine.volumes.keys()]).toEqual([]);
});

it('an operator chooses if several hosts have a volume of that name', () => {
  const mesh = readyMesh(2);
  const volumes = { found: { data: mesh.hosts.map(({ id }) => id) }, silent: [] };
  expect(answerTo(mesh, { ...deployOf(db), volumes })).toMatchObject({
    failure: { message: expect.stringMatching(/data exists on h1 and h2: .*`shoal volume use data h1`/) },
  });
});

it('a deploy names hosts that did not answer, as they may have the data', () => {
  const mesh = readyMesh(2);
  const volumes = { found: { data: [] }, silent: [hostOf(mesh, 2).id] };
  expect(answerTo(mesh, { ...deployOf(db), volumes })).toMatchObject({
    data: [{ findings: [finding('silent-host', /^db: h2 .* in data/)] }],
  });
});

it('only volumes without a record are searched for', () => {
  const mesh = readyMesh(2);
  const first = hostOf(mesh, 1);
  expect(volumesToFind(stateOf(first), deployOf(db))).toEqual(['data']);
  expect(volumesToFind(stateOf(first), deployOf(using('db', 2)))).toEqual(['data', 'data.2']);
  deploy(mesh, first, db);
  atRest(mesh, 8_000);
  expect(volumesToFind(stateOf(first), deployOf(db))).toEqual([]);
  const scaled = { command: 'scale', service: 'db', replicas: 3 } as const;
  expect(volumesToFind(stateOf(first), scaled)).toEqual([]);
});

it('a deploy is refused if a task could never reach its data', () => {
  const mesh = readyMesh(2);
  const [first, second] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  const mount = (Source: string) => ({ Type: 'volume', Source, Target: `/${Source}` });
  const two = serviceSpec('two', 1, {
    TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts: [mount('a'), mount('b')] } },
  });
  const apart = { found: { a: [first.id], b: [second.id] }, silent: [] };
  const both = expect.stringMatching(/two.* a on h1 .* b on h2/);
  expect(answerTo(mesh, { ...deployOf(two), volumes: apart })).toMatchObject({
    failure: { kind: 'data-apart', message: both },
  });

  const elsewhere = { ...db.TaskTemplate, Placement: { Constraints: ['node.hostname==h1'] } };
  const volumes = { found: { data: [second.id] }, silent: [] };
  const ruledOut = expect.stringMatching(/data on h2.*constraints/);
  expect(answerTo(mesh, { ...deployOf({ ...db, TaskTemplate: elsewhere }), volumes })).toMatchObject({
    failure: { kind: 'data-apart', message: ruledOut },
  });
});

it('a deploy is refused if services share new data, and no host meets the constraints of all', () => {
  const mesh = readyMesh(2);
  const on = (name: string, host: string): ServiceSpec => {
    const spec = using(name);
    const Placement = { Constraints: [`node.hostname==${host}`] };
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
  };
  expect(answerTo(mesh, deployOf(on('db', 'h1'), on('copier', 'h2')))).toMatchObject({
    failure: { message: expect.stringMatching(/^services db, copier: no host meets .* they share data$/) },
  });
  expect(answerTo(mesh, deployOf(on('db', 'h2'), on('copier', 'h2')))).toMatchObject({ ok: true });
  atRest(mesh, 10_000);
});
