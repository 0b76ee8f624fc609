import { expect, it } from 'vitest';
import type { ServiceDeployPlan } from '../../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { encode } from '../../../../protocol/base/wire/codec.ts';
import {
  dryRunDeploy,
  requirementsToCheck,
  type UnmetByHost,
} from '../../../../protocol/control/commands/dry-run.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import { deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { finding } from '../findings.ts';
import { atRest, claimsOf, hostOf, readyMesh } from '../scenario.ts';

const MIB = 1024 * 1024;

const web = (Image: string, replicas: number, Env: string[] = []): ServiceSpec =>
  serviceSpec('web', replicas, { TaskTemplate: { ContainerSpec: { Image, Env } } });

function plan(host: Host, services: ServiceSpec[], prune = false, lacks?: UnmetByHost): ServiceDeployPlan[] {
  const state = stateOf(host);
  const held = (): Uint8Array =>
    encode([state.meta, state.random, state.table.digest, [...state.openSlots], [...state.services.keys()]]);
  const before = held();
  const result = dryRunDeploy(
    state,
    {
      command: 'deploy',
      stack: prune ? 'shop' : null,
      services,
      ...(prune && { prune }),
    },
    lacks,
  );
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
    { key: 'environment DB', before: '(hidden)', after: '(hidden)', isPrivate: true },
    { key: 'environment DB_PASSWORD', before: '(hidden)', after: '(hidden)', isPrivate: true },
    { key: 'environment LEVEL', before: 'info', after: 'debug', isPrivate: true },
    { key: 'image', before: 'web:1', after: 'web:2', isPrivate: false },
    { key: 'mode replicated replicas', before: '1', after: '2', isPrivate: false },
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

const mounting = (name: string, Source: string, ReadOnly: boolean): ServiceSpec =>
  serviceSpec(name, 1, {
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1', Mounts: [{ Type: 'bind', Source, Target: '/x', ReadOnly }] },
    },
  });

it('promises only hosts that have what a new service needs, and names one that has not answered', () => {
  const mesh = readyMesh(2);
  const [first, second] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  const services = [mounting('web', '/srv/key', true)];
  const needed = requirementsToCheck(stateOf(first), { command: 'deploy', stack: null, services });
  expect(needed).toEqual(['path:/srv/key']);
  const planned = (ofSecond: typeof needed | null) =>
    plan(
      first,
      services,
      false,
      new Map([
        [first.id, needed],
        [second.id, ofSecond],
      ]),
    )[0];
  expect(planned(needed)?.tasks).toMatchObject([{ to: null, why: 'no host has /srv/key' }]);
  expect(planned([])?.tasks).toMatchObject([{ to: 'h2' }]);
  expect(planned([])?.notes ?? []).toEqual([]);
  expect(planned(null)?.findings).toEqual([finding('unchecked-host', 'h2')]);
});

it('names all missing folders of each service', () => {
  const first = hostOf(readyMesh(1), 1);
  const services = ['web', 'chat'].map((name) => {
    const Mounts = ['a', 'b'].map((one) => ({
      Type: 'bind',
      Source: `/srv/${name}/${one}`,
      Target: `/${one}`,
      ReadOnly: true,
    }));
    return serviceSpec(name, 1, { TaskTemplate: { ContainerSpec: { Image: 'web:1', Mounts } } });
  });
  const needed = requirementsToCheck(stateOf(first), { command: 'deploy', stack: null, services });
  expect(
    plan(first, services, false, new Map([[first.id, needed]])).map(({ tasks }) => tasks[0]?.why),
  ).toEqual(['no host has /srv/web/a or /srv/web/b', 'no host has /srv/chat/a or /srv/chat/b']);
});

it('asks for no path that a service of the same deploy may create', () => {
  const services = [mounting('web', '/srv/certs/live', true), mounting('certbot', '/srv/certs', false)];
  const state = stateOf(hostOf(readyMesh(1), 1));
  expect(requirementsToCheck(state, { command: 'deploy', stack: null, services })).toEqual([]);
});

it('promises no host with fewer cores than the CPU limit, and such a host takes no task', () => {
  const mesh = readyMesh(2);
  const cores = hostOf(mesh, 1).engine.info.nanoCpus;
  const limited = (NanoCPUs: number): ServiceSpec =>
    serviceSpec('web', 1, {
      TaskTemplate: { ContainerSpec: { Image: 'web:1' }, Resources: { Limits: { NanoCPUs } } },
    });
  expect(plan(hostOf(mesh, 1), [limited(cores)])[0]?.tasks[0]?.to).not.toBeNull();
  expect(plan(hostOf(mesh, 1), [limited(2 * cores)])[0]?.tasks).toMatchObject([
    { to: null, why: expect.stringContaining(`has only ${cores / 1e9} CPUs`) },
  ]);
  deploy(mesh, hostOf(mesh, 1), limited(2 * cores));
  runFor(mesh, 10_000);
  expect(hostsOf(mesh)).toEqual({});
});
