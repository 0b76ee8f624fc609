// Containers that mount /var/run/docker.sock get the mesh's socket (rule A1).
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from './bed.ts';
import { type Container, running } from './containers.ts';
import { dockerIn, PLATFORM } from './docker-cli.ts';
import { restore } from './restore.ts';
import * as scene from './scenario.ts';
import { available } from './setup.ts';

const SOCKET = '/var/run/docker.sock';

const TOOLS = `
services:
  mesh:
    image: ${BUSYBOX_IMAGE}
    read_only: true
    volumes: ["${SOCKET}:${SOCKET}:ro"]
    deploy: { placement: { constraints: [node.hostname == h1] } }
  bare:
    image: ${BUSYBOX_IMAGE}
    volumes: ["${SOCKET}:${SOCKET}"]
    x-shoal: engine-socket
    deploy: { placement: { constraints: [node.hostname == h2] } }
`;

describe.skipIf(!available().ok)('a container that mounts docker.sock', () => {
  let bed: Bed;
  const containerOf = (service: string, other?: Container): Promise<Container> =>
    until(`${service} runs`, scene.HEAL_MS, async () =>
      (await running(bed, service)).find(({ id }) => id !== other?.id),
    );
  const inside = (container: Container, ...args: string[]): Promise<string> =>
    dockerIn(bed, container, SOCKET, ...args);

  beforeAll(async () => {
    bed = await scene.mesh('e2e-docker-socket', 3);
  });

  beforeEach(() => restore(bed, { tools: TOOLS }));

  afterAll(() => bed?.down());

  it('sees the mesh and the containers of its own host, or the bare engine if it asks for that', async () => {
    const [mesh, bare] = [await containerOf('tools_mesh'), await containerOf('tools_bare')];
    expect(await inside(mesh, ...PLATFORM)).toBe('shoal');
    expect(await inside(bare, ...PLATFORM)).not.toBe('shoal');
    expect(await inside(mesh, 'ps', '--quiet', '--no-trunc')).toBe(mesh.id);
    expect(await inside(mesh, 'service', 'ps', '--format={{.Node}}', 'tools_bare')).toContain('h2');
    const events = [
      'events',
      '--since=1h',
      '--until=0s',
      '--filter=service=tools_bare',
      '--filter=event=create',
    ];
    await expect
      .poll(() => inside(mesh, ...events))
      .toMatch(/^\S+ service create \w+ \(.*name=tools_bare.*\)$/);
    await expect(inside(mesh, 'logs', bare.id)).rejects.toThrow('No such container');
    const rights = ['stat', '-c', '%a %g', SOCKET];
    expect(await inside(mesh, 'exec', mesh.id, ...rights)).toBe(ok(await bed.exec(1, rights)));
  });

  it('keeps its socket when the agent is killed, and a request waits for the next agent', async () => {
    const container = await containerOf('tools_mesh');
    await bed.stopAgent(1, 'SIGKILL');
    const [platform] = await Promise.all([inside(container, ...PLATFORM), bed.startAgent(1)]);
    expect(platform).toBe('shoal');
    expect(await running(bed, 'tools_mesh')).toEqual([container]);
  });

  it('is replaced when the keeper of its socket is killed', async () => {
    const before = await containerOf('tools_mesh');
    const keeper = ok(await bed.exec(1, ['ps', '-C', 'shoal-socket', '-o', 'pid=']));
    ok(await bed.exec(1, ['kill', '-KILL', keeper]));
    expect(await inside(await containerOf('tools_mesh', before), ...PLATFORM)).toBe('shoal');
  });

  it("keeps the engine's socket if an earlier version stored its service, until the next deploy", async () => {
    const ContainerSpec = {
      Image: BUSYBOX_IMAGE,
      Mounts: [{ Type: 'bind', Source: SOCKET, Target: SOCKET }],
    };
    const body = { stack: 'old', services: [{ Name: 'old_tool', TaskTemplate: { ContainerSpec } }] };
    await scene.api(bed.host(1)).call('POST /deploy', { body: { ...body, exact: true } });
    const before = await containerOf('old_tool');
    expect(await inside(before, ...PLATFORM)).not.toBe('shoal');
    await scene.api(bed.host(1)).call('POST /deploy', { body });
    expect(await inside(await containerOf('old_tool', before), ...PLATFORM)).toBe('shoal');
  });
});
