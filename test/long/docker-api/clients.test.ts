// Docker's clients on real hosts: dockerode, both deploy commands, the read-only socket, attachable networks,
// and the rights and names of callers (rules A2 to A5). Host 1 has Docker 20.10.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EventInfo } from '../../../protocol/base/contract/api.ts';
import { CALLER_HEADER, LOWER_RIGHT_HEADER } from '../../../protocol/base/contract/rights.ts';
import { shoal } from '../../cli/run.ts';
import { type Bed, BUSYBOX_IMAGE, ok, type Result, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { compose as bareCompose, COMPOSE, composeAvailable } from '../../hosts/compose.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt, reaching } from '../../hosts/docker-cli.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const on = (host: string): string => `placement: { constraints: [node.hostname == ${host}] }`;

const STACK = `
version: "3.8"
services:
  db:
    image: ${WEB_IMAGE}
    volumes: ["data:/data"]
    environment: { PASSWORD: hush-hush }
    secrets: [token]
    configs: [{ source: page, target: /page }]
    healthcheck: { test: ["CMD", "true"], interval: 5s }
    networks: [back]
    deploy: { ${on('h1')} }
  web:
    image: ${WEB_IMAGE}
    ports: ["8080:80", "81", { target: 82, published: 8082, mode: host }]
    networks: [front]
    deploy: { ${on('h2')} }
volumes: { data: {} }
secrets: { token: { file: ./token } }
configs: { page: { file: ./token } }
networks: { front: { attachable: true }, back: {} }
`;

const TOOLS = `
services:
  reader:
    image: ${BUSYBOX_IMAGE}
    x-shoal: { socket: read-only }
    deploy: { ${on('h1')} }
`;

const PROJECT = `
services:
  tool: { image: ${BUSYBOX_IMAGE}, command: sleep 600, stop_grace_period: 0s, networks: [default, s_front] }
  other: { image: ${WEB_IMAGE}, stop_grace_period: 0s }
networks: { s_front: { external: true } }
`;

const REPLACED = `services: { db: { image: ${WEB_IMAGE}, deploy: { ${on('h2')} } } }`;

/** The shell is the first process, which would ignore the signal of `timeout`. */
const fetching = (name: string): string[] => [
  'sh',
  '-c',
  `timeout 5 wget -qO- http://${name}/cgi-bin/host; exit $?`,
];

describe.skipIf(!available().ok)("Docker's clients", () => {
  let bed: Bed;
  const tried = (index: number, ...args: string[]): Promise<Result> => dockerAt(bed.host(index), args);
  const docker = async (index: number, ...args: string[]): Promise<string> => ok(await tried(index, ...args));
  const client = (): Docker => new Docker({ socketPath: bed.host(1).shoalSocket });
  const taskOf = (service: string) =>
    until(`${service} runs`, scene.HEAL_MS, async () => (await running(bed, service))[0]);
  const file = (): string => join(bed.host(1).dir, 's.yml');
  const byDocker = () => docker(1, 'stack', 'deploy', '--resolve-image=never', '-c', file(), 's');
  const addressOf = async (service: string, network: string): Promise<string | undefined> =>
    (
      await client()
        .getContainer((await taskOf(service)).id)
        .inspect()
    ).NetworkSettings.Networks[network]?.IPAddress;
  const reaches = async (index: number, container: string, name: string): Promise<boolean> =>
    (await tried(index, 'exec', container, ...fetching(name))).code === 0;
  const WAIT = { timeout: scene.HEAL_MS, interval: 300 };

  async function expectUnchanged(stack: string, text: string): Promise<void> {
    const { data } = JSON.parse(await scene.deploy(bed, 1, stack, text, '--json'));
    expect(data).toMatchObject([{ result: 'unchanged' }, { result: 'unchanged' }]);
  }

  /** Runs the docker command on h2, with headers in its configuration. */
  function dockerWith(HttpHeaders: object, ...args: string[]): Promise<Result> {
    const DOCKER_CONFIG = join(bed.host(2).dir, 'headers');
    mkdirSync(DOCKER_CONFIG, { recursive: true });
    writeFileSync(join(DOCKER_CONFIG, 'config.json'), JSON.stringify({ HttpHeaders }));
    return reaching(() => dockerAt(bed.host(2), args, { env: { DOCKER_CONFIG } }));
  }

  async function lastEvent(kind: string): Promise<EventInfo | undefined> {
    const lines = (await tell(bed.host(1), 'events', '--json')).split('\n');
    return lines.map((line): EventInfo => JSON.parse(line)).findLast((event) => event.kind === kind);
  }

  beforeAll(async () => {
    bed = await scene.mesh('e2e-clients', 2, { oldDocker: [1] });
    writeFileSync(join(bed.host(1).dir, 'token'), 'token');
    await scene.deploy(bed, 1, 's', STACK);
  });

  afterAll(() => bed?.down());

  it('dockerode updates services, nodes, secrets, configs and the swarm', async () => {
    const api = client();
    const Data = Buffer.from('x').toString('base64');
    const service = {
      Name: 'none',
      TaskTemplate: { ContainerSpec: { Image: WEB_IMAGE } },
      Mode: { Replicated: { Replicas: 0 } },
    };
    await Promise.all([
      api.createService(service),
      api.createSecret({ Name: 'one', Data }),
      api.createConfig({ Name: 'one', Data }),
    ]);
    const swarm = { inspect: () => api.swarmInspect(), update: (body: object) => api.swarmUpdate(body) };
    const objects: (typeof swarm)[] = [
      api.getService('none'),
      api.getNode('h2'),
      api.getSecret('one'),
      api.getConfig('one'),
      swarm,
    ];
    for (const object of objects) {
      const { Spec, Version } = await object.inspect();
      await object.update({ ...Spec, Labels: { by: 'dockerode' }, version: Version.Index });
      expect((await object.inspect()).Spec.Labels).toEqual({ by: 'dockerode' });
    }
  });

  it("keeps Spec as it was given, and takes a network's MTU", async () => {
    await docker(
      1,
      'service',
      'create',
      '-d',
      '--no-resolve-image',
      '--replicas=0',
      '--name=any',
      '-p',
      '80',
      WEB_IMAGE,
    );
    const { Spec, Endpoint } = await client().getService('any').inspect();
    expect([Spec.EndpointSpec.Ports[0].PublishedPort, Endpoint.Ports[0].PublishedPort]).toEqual([
      undefined,
      30_000,
    ]);
    await docker(
      1,
      'network',
      'create',
      '-d',
      'overlay',
      '--opt',
      'com.docker.network.driver.mtu=1200',
      'small',
    );
    expect((await client().getNetwork('small').inspect()).Options).toEqual({
      'com.docker.network.driver.mtu': '1200',
    });
  });

  it('one file deployed in turns by both commands replaces no container', async () => {
    const versions = async () =>
      Promise.all(
        ['s_db', 's_web'].map(async (name) => [
          (await taskOf(name)).id,
          (await client().getService(name).inspect()).Spec.TaskTemplate,
        ]),
      );
    const before = await versions();
    for (const _ of [1, 2]) {
      await byDocker();
      await expectUnchanged('s', STACK);
    }
    expect(await versions()).toEqual(before);
    const stopped = STACK.replaceAll('deploy: {', 'deploy: { replicas: 0,').replace(/80(\d\d)/g, '90$1');
    writeFileSync(join(bed.host(1).dir, 't.yml'), stopped);
    await docker(1, 'stack', 'deploy', '--resolve-image=never', '-c', join(bed.host(1).dir, 't.yml'), 't');
    await expectUnchanged('t', stopped);
  });

  it("a task's container, the list, the filter and the network agree", async () => {
    const { id } = await taskOf('s_web');
    const network = await client().getNetwork('s_front').inspect();
    const { Networks } = (await client().getContainer(id).inspect()).NetworkSettings;
    const tasks = await client().listTasks({ filters: { service: ['s_web'], 'desired-state': ['running'] } });
    const [address] = tasks[0].NetworksAttachments[0].Addresses;
    expect(Object.keys(Networks)).toEqual(['s_front']);
    expect(Networks['s_front']).toMatchObject({ NetworkID: network.Id, IPAddress: address.split('/')[0] });
    expect(network.Containers).toEqual({ [id]: expect.objectContaining({ IPv4Address: address }) });
    expect(
      await docker(1, 'ps', '--no-trunc', '--filter=network=s_front', '--format={{.ID}} {{.Networks}}'),
    ).toBe(`${id} s_front`);
  });

  it('a read-only socket reads no files and no values of variables, and changes nothing', async () => {
    await scene.deploy(bed, 1, 'tools', TOOLS);
    const pid = ok(
      await bed.docker(1, 'inspect', '--format={{.State.Pid}}', (await taskOf('tools_reader')).id),
    );
    const socket = join(`/proc/${pid}/root`, '/var/run/docker.sock');
    const ask = async (route: string, method = 'GET'): Promise<string> =>
      ok(
        await bed.exec(1, [
          'curl',
          '-sm10',
          '-w',
          ' %{http_code}',
          '-X',
          method,
          '--unix-socket',
          socket,
          `http://shoal${route}`,
        ]),
      );
    const db = `/containers/${(await taskOf('s_db')).id}`;
    for (const route of ['/services', '/v1.41/services/s_db', '/tasks', `${db}/json`]) {
      const answer = await ask(route);
      expect(answer).toMatch(/"PASSWORD=".* 200$/s);
      expect(answer).not.toContain('hush');
    }
    for (const route of ['/version', '/nodes', '/networks', '/containers/json'])
      expect(await ask(route)).toMatch(/ 200$/);
    const hidden = ['archive?path=/', 'export', 'attach/ws', 'top?ps_args=e'].map((end) => `${db}/${end}`);
    for (const route of [...hidden, '/configs', '/shoal/v1/services'])
      expect(await ask(route)).toMatch(/ 403$/);
    expect(await ask(`${db}/kill`, 'POST')).toMatch(/ 403$/);
    expect(await ask('/services/s_db', 'DELETE')).toMatch(/ 403$/);
  });

  it.each([1, 2])(
    '`docker run` on h%i reaches an attachable network from its first moment, and no other',
    async (index) => {
      const run = (network: string, name = 'web') =>
        tried(index, 'run', '--rm', '--network', network, BUSYBOX_IMAGE, ...fetching(name));
      for (const name of ['web', 'tasks.s_web']) ok(await run('s_front', name));
      const apart = await run('s_front', await addressOf('s_db', 's_back'));
      expect([apart.stdout, apart.stderr.includes('Error response')]).toEqual(['', false]);
      expect(await run('s_back')).toMatchObject({ code: 125, stderr: expect.stringContaining('s_back') });
    },
  );

  it.each([1, 2])('a running container on h%i is connected, restarted and disconnected', async (index) => {
    const name = `plain${index}`;
    await docker(index, 'run', '-d', '--name', name, WEB_IMAGE);
    await docker(index, 'network', 'connect', '--alias=helper', 's_front', name);
    ok(await tried(index, 'exec', name, ...fetching('web')));
    await expect.poll(async () => reaches(2, (await taskOf('s_web')).id, 'helper'), WAIT).toBe(true);
    expect(await docker(index, 'ps', '--filter=network=s_front', '--format={{.Names}}')).toContain(name);
    ok(await bed.docker(index, 'restart', '-t0', name));
    await expect.poll(() => reaches(index, name, 's_web'), WAIT).toBe(true);
    await docker(index, 'network', 'disconnect', 's_front', name);
    expect(await reaches(index, name, (await addressOf('s_web', 's_front')) ?? '')).toBe(false);
    await docker(index, 'rm', '-f', name);
  });

  it('a Compose project is on an external network and on its own', async ({ skip }) => {
    const found = await composeAvailable();
    if (!found.ok) skip(found.why);
    const folder = join(bed.host(1).dir, 'project');
    mkdirSync(folder);
    writeFileSync(join(folder, 'compose.yml'), PROJECT);
    const command = ['env', `DOCKER_HOST=unix://${bed.host(1).shoalSocket}`, COMPOSE.path];
    const compose = async (...args: string[]) =>
      ok(await bed.exec(1, [...command, ...args], { cwd: folder }));
    await compose('up', '-d');
    const id = await compose('ps', '-q', 'tool');
    for (const name of ['web', 'other']) ok(await tried(1, 'exec', id, ...fetching(name)));
    await compose('up', '-d');
    expect(await compose('ps', '-q', 'tool')).toBe(id);
    await compose('down');
  });

  it('a docker command with the right read looks at another host, and changes nothing there', async () => {
    const read = (...args: string[]) => dockerWith({ [LOWER_RIGHT_HEADER]: 'read' }, ...args);
    const { id } = await taskOf('s_db');
    for (const args of [['ps'], ['logs', id], ['stats', '--no-stream', id], ['service', 'ps', 's_db']])
      ok(await read(...args));
    expect(ok(await read('inspect', id))).toContain('"PASSWORD="');
    for (const args of [
      ['exec', id, 'env'],
      ['cp', `${id}:/etc`, '-'],
      ['kill', id],
      ['service', 'rm', 's_db'],
    ])
      expect(await read(...args), args[0]).toMatchObject({ code: 1, stdout: '' });
    expect(await running(bed, 's_db')).toMatchObject([{ id }]);
  });

  it('a docker command names itself', async () => {
    ok(await dockerWith({ [CALLER_HEADER]: 'ci' }, 'node', 'update', '--label-add', 'a=1', 'h1'));
    expect(await lastEvent('host.labelled')).toMatchObject({ by: 'h2', caller: 'ci' });
  });

  it('an operation that another host carries out keeps its caller', async ({ skip }) => {
    const found = await composeAvailable();
    if (!found.ok) skip(found.why);
    const folder = join(bed.host(2).dir, 'shop');
    mkdirSync(folder);
    writeFileSync(join(folder, 'compose.yaml'), REPLACED);
    await bareCompose(bed, 2, folder, 'up', '--detach');
    const args = ['deploy', '-f', join(folder, 'compose.yaml'), '--replace-compose'];
    const ran = await shoal(args, { socket: bed.host(1).shoalSocket, env: { USER: 'alice' } });
    expect(ran, ran.err).toMatchObject({ code: 0 });
    expect(await lastEvent('service.deployed')).toMatchObject({ by: 'h2', caller: 'alice' });
  });
});
