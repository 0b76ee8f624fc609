import { expect, it } from 'vitest';
import type { DeployPlan } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { planDeploy } from '../../../protocol/control/commands/dry-run.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { deploy, type Mesh, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { atRest, claimsOf, hostOf, readyMesh } from './scenario.ts';

const MIB = 1024 * 1024;

const web = (Image: string, replicas: number, Env: string[] = []): ServiceSpec =>
  serviceSpec('web', replicas, { TaskTemplate: { ContainerSpec: { Image, Env } } });

function plan(host: Host, services: ServiceSpec[], prune = false): DeployPlan[] {
  const state = stateOf(host);
  const held = (): Uint8Array =>
    encode([state.meta, state.random, state.table.digest, [...state.openSlots], [...state.services.keys()]]);
  const before = held();
  const result = planDeploy(state, {
    command: 'deploy',
    stack: prune ? 'shop' : null,
    services,
    ...(prune && { prune }),
  });
  expect(held(), 'a dry run changes nothing').toEqual(before);
  expect(state.out).toMatchObject({ mustPersist: false, written: [], effects: [] });
  if ('code' in result) throw new Error(result.message);
  return result;
}

const hostsOf = (mesh: Mesh): Record<string, string | null> =>
  Object.fromEntries(
    claimsOf(hostOf(mesh, 1))
      .filter(({ run }) => run > 0)
      .map(({ slot, origin }) => [`web.${slot.split('.')[1]}`, hostName(stateOf(hostOf(mesh, 1)), origin)]),
  );

it('names the hosts on which the tasks then run', () => {
  const mesh = readyMesh(3);
  expect(plan(hostOf(mesh, 1), [web('web:1', 1)])).toMatchObject([{ result: 'created', differences: [] }]);
  deploy(mesh, hostOf(mesh, 1), web('web:1', 1));
  atRest(mesh, 10_000);
  const [planned] = plan(hostOf(mesh, 1), [web('web:1', 5)]);
  deploy(mesh, hostOf(mesh, 1), web('web:1', 5));
  atRest(mesh, 10_000);
  expect(Object.fromEntries(planned!.tasks.map(({ task, to }) => [task, to]))).toEqual(hostsOf(mesh));
});

it('shows old and new values, and hides those that may be secret', () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), web('web:1', 1, ['LEVEL=info', 'DB_PASSWORD=a', 'DB=pg://ann:a@db']));
  atRest(mesh, 10_000);
  const [same] = plan(hostOf(mesh, 2), [
    web('web:1', 1, ['LEVEL=info', 'DB_PASSWORD=a', 'DB=pg://ann:a@db']),
  ]);
  expect(same).toMatchObject({ result: 'unchanged', differences: [], tasks: [{ action: 'keep' }] });
  const [changed] = plan(hostOf(mesh, 2), [
    web('web:2', 2, ['LEVEL=debug', 'DB_PASSWORD=b', 'DB=pg://ann:b@db']),
  ]);
  expect(changed?.differences).toEqual([
    { key: 'environment DB', before: '(hidden)', after: '(hidden)' },
    { key: 'environment DB_PASSWORD', before: '(hidden)', after: '(hidden)' },
    { key: 'environment LEVEL', before: 'info', after: 'debug' },
    { key: 'image', before: 'web:1', after: 'web:2' },
    { key: 'mode replicated replicas', before: '1', after: '2' },
  ]);
  expect(changed?.tasks.map(({ action }) => action)).toEqual(['replace', 'create']);
});

it('says what would not fit, and which tasks would end', () => {
  const mesh = readyMesh(2);
  const stack = { Labels: { 'com.docker.stack.namespace': 'shop' } };
  deploy(mesh, hostOf(mesh, 1), { ...web('web:1', 2), ...stack });
  atRest(mesh, 10_000);
  const large = serviceSpec('db', 1, {
    TaskTemplate: {
      ContainerSpec: { Image: 'db' },
      Resources: { Reservations: { MemoryBytes: 10 ** 6 * MIB } },
    },
  });
  const [db, ended] = plan(hostOf(mesh, 1), [large], true);
  expect(db?.tasks).toMatchObject([{ task: 'db.1', action: 'create', to: null }]);
  expect(db?.tasks[0]?.why).toContain('MiB of memory are free');
  expect(ended).toMatchObject({ service: 'web', result: 'removed' });
  expect(ended?.tasks.map(({ action }) => action)).toEqual(['end', 'end']);
});
