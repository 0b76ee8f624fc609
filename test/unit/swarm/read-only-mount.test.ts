/** A `docker.sock` that is mounted with `:ro` is the read-only socket (rule A3). */

import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { expect, it, vi } from 'vitest';
import { serveDockerRequest } from '../../../agent/serve/docker-api/serve.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { withMeshSocketLabel } from '../../../protocol/model/services/options/mesh-socket.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { serviceReport } from '../../../protocol/views/queries/services.ts';
import { runFor } from '../../../sim/mesh/mesh.ts';
import { load } from '../compose/load-text.ts';
import { hostOf } from '../mesh/scenario.ts';
import { deploying, usersMesh } from '../mesh/users.ts';

const mount = (mode = ':ro') => `volumes: ['/var/run/docker.sock:/var/run/docker.sock${mode}']`;
const file = (keys: string, image = 'traefik') =>
  load(`services: {proxy: {image: ${image}, ${keys}}}`).services;

function scene() {
  const { tell, held } = usersMesh(1);
  const stored = () => held('st_proxy')!;
  return {
    tell,
    stored,
    deploy: (services: ServiceSpec[], more = {}) => tell(deploying('st', services, more)),
    socket: () => stored().spec.TaskTemplate.ContainerSpec.Labels?.['shoal.mesh-socket'],
  };
}

/** The service as 0.8 has stored it, with full access. */
function upgraded() {
  const world = scene();
  const [spec] = file(mount());
  const { ContainerSpec } = spec!.TaskTemplate;
  ContainerSpec.Labels = withMeshSocketLabel(file(mount(''))[0]!).TaskTemplate.ContainerSpec.Labels ?? {};
  world.deploy([spec!], { exact: true });
  expect(world.socket()).toBe('true');
  return world;
}

it.each([
  [mount(), 'read-only'],
  [mount(''), 'true'],
  [`${mount()}, x-shoal: {engine-socket: true}`, undefined],
])('%s gets the socket %s', (keys, socket) => {
  const world = scene();
  expect([world.deploy(file(keys)), world.deploy(file(keys)), world.socket()]).toEqual(['', '', socket]);
});

it('a file that adds `:ro` gives up the full socket', () => {
  const { deploy, socket } = scene();
  expect([deploy(file(mount(''))), deploy(file(mount())), socket()]).toEqual(['', '', 'read-only']);
});

it.each([
  [mount(''), 'true'],
  [`${mount()}, x-shoal: {socket: read-only}`, 'read-only'],
])('a service that has the full socket in spite of `:ro` must choose: %s', (keys, chosen) => {
  const { deploy, socket } = upgraded();
  expect(deploy(file(mount()), { confirm: 'all' })).toMatch(/remove `:ro`.*socket: read-only/);
  expect([deploy(file(keys)), socket()]).toEqual(['', chosen]);
});

it('`docker service update` takes nothing away', () => {
  const { tell, stored, socket } = upgraded();
  const { id, version, spec } = stored();
  const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Image: 'traefik:2', Labels: {} };
  const services = [{ ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }];
  expect(tell(deploying(null, services, { edit: { id, version, isRollback: false } }))).toBe('');
  expect(socket()).toBe('true');
});

it('a program that would miss the variables without an error must choose too', () => {
  const { deploy } = scene();
  expect(deploy(file(mount(), 'nginxproxy/nginx-proxy'))).toContain('remove `:ro`');
  expect(deploy(file(mount(''), 'nginxproxy/nginx-proxy'))).toBe('');
});

function afterRefusal(keys: string) {
  const { mesh, tell, state } = usersMesh(2);
  const deploy = (more: string) =>
    tell(deploying('st', file(`${more}, deploy: {placement: {constraints: [node.hostname == h2]}}`)));
  function problems() {
    runFor(mesh, 30_000);
    const reports = [...state().services.values()].map((one) => serviceReport(state(), one));
    return listProblems(state(), reports).filter(({ kind }) => kind === 'socket-refused');
  }
  expect([deploy(keys), problems()]).toEqual(['', []]);
  for (const request of ['POST /containers/a/stop', 'POST /containers/b/stop'])
    hostOf(mesh, 2).agent?.loop.post({ kind: 'socketRefused', request });
  return { deploy, problems };
}

const CHOSEN = `${mount()}, x-shoal: {socket: read-only}`;

it.each([mount(''), CHOSEN])(
  'a refused request is a problem that names the line, until the file says %s',
  (keys) => {
    const { deploy, problems } = afterRefusal(mount());
    expect(problems()).toMatchObject([
      {
        text: expect.stringContaining('on h2 has refused POST /containers/a/stop'),
        cause: expect.stringContaining('/var/run/docker.sock:/var/run/docker.sock:ro'),
      },
    ]);
    expect([deploy(keys), problems()]).toEqual(['', []]);
  },
);

it('it is no problem of a service that has chosen the read-only socket', () => {
  expect(afterRefusal(CHOSEN).problems()).toEqual([]);
});

it('the socket tells the core which request it has refused, without the query', async () => {
  const post = vi.fn();
  const context = {
    host: { name: 'h1', member: { loop: { post } } },
    room: { occupy: () => () => undefined },
    isMounted: true,
    caller: { name: 'a container', right: 'read' },
  };
  const url = '/v1.44/containers/a/stop?t=1';
  const message = Object.assign(new IncomingMessage(new Socket()), { method: 'POST', url });
  const response = new ServerResponse(message);
  await serveDockerRequest(context as never, message, response);
  expect(response.statusCode).toBe(403);
  expect(post.mock.calls).toEqual([[{ kind: 'socketRefused', request: 'POST /containers/a/stop' }]]);
});
