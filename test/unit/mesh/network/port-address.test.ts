/**
 * A port that is open at 127.0.0.1 only takes up its number on the host, but other hosts neither ask it nor
 * name it.
 */
import { expect, it } from 'vitest';
import { entriesOf } from '../../../../protocol/rows/records/table.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { command, deploy, type Mesh, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' as const }] };
const atHome = (name: string, replicas: number) =>
  serviceSpec(name, replicas, {
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1', Labels: { 'shoal.port-addresses': '127.0.0.1:8080:80/tcp' } },
    },
    EndpointSpec,
  });

const tasksAt = (mesh: Mesh, name: string) => {
  const state = stateOf(hostOf(mesh, 1));
  const service = [...state.services.values()].find((one) => one.name === name)!;
  return serviceTasks(state, service);
};

it('its claim has no port for others, and ps shows the address', () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), atHome('db', 1));
  atRest(mesh, 10_000);
  const [task] = tasksAt(mesh, 'db');
  expect(task).toMatchObject({ state: 'running', ports: ['127.0.0.1:8080->80/tcp'] });
  const { table, services } = stateOf(hostOf(mesh, 1));
  const [claim] = entriesOf(table, 'claim', `${[...services.keys()][0]}.1`);
  expect(claim?.body.ports).toEqual([{ protocol: 'tcp', target: 80, published: 0, bound: '127.0.0.1:8080' }]);
});

it('two tasks with the same port go to different hosts', () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), atHome('db', 1));
  atRest(mesh, 10_000);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, { EndpointSpec }));
  atRest(mesh, 10_000);
  const [db, web] = ['db', 'web'].map((name) => tasksAt(mesh, name)[0]);
  expect([db?.state, web?.state]).toEqual(['running', 'running']);
  expect(db?.host).not.toBe(web?.host);
  command(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['db', 'web'] });
  atRest(mesh, 10_000);
});
