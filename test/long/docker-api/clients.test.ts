// Docker's clients on real hosts: dockerode, both deploy commands, the read-only socket and attachable networks (rules A2 to A4).
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, type Result, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { COMPOSE, composeAvailable } from '../../hosts/compose.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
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
    healthcheck: { test: ["CMD", "true"], interval: 1s }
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
  trusting:
    image: ${BUSYBOX_IMAGE}
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    deploy: { replicas: 0 }
`;

const PROJECT = `
services:
  tool: { image: ${BUSYBOX_IMAGE}, command: sleep 600, stop_grace_period: 0s, networks: [default, s_front] }
  other: { image: ${WEB_IMAGE}, stop_grace_period: 0s }
networks: { s_front: { external: true } }
`;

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
  const WAIT = { timeout: scene.HEAL_MS };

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
      expect((await scene.deploy(bed, 1, 's', STACK)).match(/unchanged/g)).toHaveLength(2);
    }
    expect(await versions()).toEqual(before);
    const stopped = STACK.replaceAll('deploy: {', 'deploy: { replicas: 0,').replace(/80(\d\d)/g, '90$1');
    writeFileSync(join(bed.host(1).dir, 't.yml'), stopped);
    await docker(1, 'stack', 'deploy', '--resolve-image=never', '-c', join(bed.host(1).dir, 't.yml'), 't');
    expect((await scene.deploy(bed, 1, 't', stopped)).match(/unchanged/g)).toHaveLength(2);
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
    const path = join(bed.host(1).dir, 'tools.yml');
    writeFileSync(path, TOOLS);
    const { stdout, stderr } = await bed.shoal(1, 'deploy', '-f', path, 'tools');
    expect(stdout + stderr).toMatch(
      /:ro on docker.sock protects nothing, and tools_trusting.*socket: read-only/,
    );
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
      expect(await ask(route)).toMatch(/read-only.* 403$/s);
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
      expect((await run('s_back')).stderr).toContain('not manually attachable');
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
});
