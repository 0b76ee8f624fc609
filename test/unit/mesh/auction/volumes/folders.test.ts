/**
 * Tasks with folders of hosts: one that is written to stays with its first host, all others bind a task to no
 * host (rule D6).
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { volumesToFind } from '../../../../../protocol/model/volumes/search.ts';
import { serviceTasks } from '../../../../../protocol/views/queries/tasks.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../../../sim/machine/host.ts';
import {
  command,
  deploy,
  deployConfirmed,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../../sim/mesh/mesh.ts';
import { ofKind, told } from '../../findings.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const using = (mounts: object[], replicas = 1, Constraints: string[] = []): ServiceSpec =>
  serviceSpec('web', replicas, {
    TaskTemplate: {
      ContainerSpec: {
        Image: 'web:1',
        Mounts: mounts.map((mount) => ({ Type: 'bind', Target: '/a', ...mount })),
      },
      Placement: { Constraints },
    },
  });
const data = using([{ Source: '/srv/data' }]);

const holders = (mesh: Mesh): Host[] => mesh.hosts.filter(({ engine }) => running(engine).length > 0);

it('a folder stays with the host that used it first, also when all hosts have one of that name', () => {
  const mesh = readyMesh(4);
  const [first, second] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  for (const { engine } of mesh.hosts) engine.volumes.set('/srv/data', 0);
  expect(volumesToFind(stateOf(first), { command: 'deploy', stack: null, services: [data] })).toEqual([
    '/srv/data',
  ]);
  const volumes = { found: { '/srv/data': mesh.hosts.map(({ id }) => id) }, silent: [] };
  command(mesh, first, { command: 'deploy', stack: null, services: [data], volumes });
  atRest(mesh, 8_000);
  expect(holders(mesh)).toEqual([first]);
  expect(listVolumes(stateOf(second))).toMatchObject([{ name: '/srv/data', host: 'h1', usedBy: ['web'] }]);
  // A week later an operator deploys the same folder from another host.
  command(mesh, second, { command: 'removeServices', services: ['web'] });
  atRest(mesh, 20_000);
  deploy(mesh, second, data);
  atRest(mesh, 8_000);
  expect(holders(mesh)).toEqual([first]);
  cutPower(first);
  runFor(mesh, 60_000);
  expect(holders(mesh)).toEqual([]);
  const [service] = stateOf(second).services.values();
  expect(serviceTasks(stateOf(second), service!)[0]?.message).toContain('waiting for h1, which has its data');
  boot(first);
  atRest(mesh, 60_000);
  expect(holders(mesh)).toEqual([first]);
});

it('a folder that exists on one host is used there', () => {
  const mesh = readyMesh(3);
  const primary = hostOf(mesh, 3);
  primary.engine.volumes.set('/srv/data', 0);
  const volumes = { found: { '/srv/data': [primary.id] }, silent: [] };
  command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [data], volumes });
  atRest(mesh, 8_000);
  expect(holders(mesh)).toEqual([primary]);
});

it('a new folder is created on the host that gets the command, or where constraints want it', () => {
  for (const wanted of [2, 3]) {
    const mesh = readyMesh(3);
    const constraints = wanted === 2 ? [] : ['node.hostname==h3'];
    deploy(mesh, hostOf(mesh, 2), using([{ Source: '/srv/data' }], 2, constraints));
    atRest(mesh, 8_000);
    expect(holders(mesh)).toEqual([hostOf(mesh, wanted)]);
    expect([...hostOf(mesh, wanted).engine.volumes.keys()]).toEqual(['/srv/data']);
  }
});

it('a folder that was there must be there', () => {
  const mesh = readyMesh(2);
  const first = hostOf(mesh, 1);
  deploy(mesh, first, data);
  atRest(mesh, 8_000);
  cutPower(first);
  first.engine.volumes.clear();
  boot(first);
  runFor(mesh, 60_000);
  expect(holders(mesh)).toEqual([]);
});

it('files that are only read, sockets and paths of the system bind a task to no host', () => {
  const mesh = readyMesh(3);
  const free = [
    { Source: '/srv/x.conf', ReadOnly: true },
    { Source: '/var/run/docker.sock', Target: '/b' },
    { Source: '/etc/letsencrypt', Target: '/c' },
  ];
  deployConfirmed(mesh, hostOf(mesh, 1), using(free));
  atRest(mesh, 8_000);
  const [holder] = holders(mesh);
  cutPower(holder!);
  runFor(mesh, 30_000);
  expect(holders(mesh)).toHaveLength(1);
  expect(holders(mesh)).not.toContain(holder);
  expect(listVolumes(stateOf(holders(mesh)[0]!))).toEqual([]);
});

it('a task goes to the host that has its files, and waits for no image on hosts without them', () => {
  const mesh = readyMesh(5, { image: () => ({ pullMs: 20_000 }) });
  for (const { engine } of mesh.hosts.slice(0, 4)) engine.lacks.add('path:/srv/x.conf');
  deploy(mesh, hostOf(mesh, 1), using([{ Source: '/srv/x.conf', ReadOnly: true }]));
  runFor(mesh, 30_000);
  expect(holders(mesh)).toEqual([hostOf(mesh, 5)]);
});

it('a service that reads what another one writes runs on the same host', () => {
  const mesh = readyMesh(4);
  const reader = { ...using([{ Source: '/srv/data', ReadOnly: true }], 3), Name: 'reader' };
  command(mesh, hostOf(mesh, 3), { command: 'deploy', stack: null, services: [reader, data] });
  atRest(mesh, 10_000);
  expect(holders(mesh)).toEqual([hostOf(mesh, 3)]);
  expect(running(hostOf(mesh, 3).engine)).toHaveLength(4);
});

it('a deploy from another checkout gets no other folder in place of the one with the data', () => {
  const mesh = readyMesh(3);
  const [first, second] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  const [old, other] = ['/one/shop/data', '/two/shop/data'];
  deploy(mesh, first, using([{ Source: old }]));
  atRest(mesh, 8_000);
  const deployOther = (found: string[]): unknown => {
    const volumes = { found: { [other]: found }, silent: [] };
    const services = [using([{ Source: other }])];
    const asked = command(mesh, second, {
      command: 'deploy',
      stack: null,
      services,
      volumes,
      confirm: 'all',
    });
    runFor(mesh, 1_000);
    return asked.result;
  };
  const refusal = ofKind('other-folder', 'web', `${old} on h1`, `shoal volume use ${other} h1`);
  for (const found of [[], [second.id], [first.id, second.id]])
    expect(told(Object(deployOther(found)).failure)).toMatch(refusal);
  // A copy of a folder that is still in use would lack the later writes.
  expect(told(Object(deployOther([])).failure)).toMatch(/`shoal stop web`.*copy the folder/);
  first.engine.volumes.set(other, 0);
  expect(deployOther([first.id])).toMatchObject({ ok: true });
  atRest(mesh, 20_000);
  expect(holders(mesh)).toEqual([first]);
});
