// Containers that mount /var/run/docker.sock get the mesh's socket (rule A1).
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { dockerIn, PLATFORM } from '../../hosts/docker-cli.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { fetchTraefik, TRAEFIK } from '../../hosts/traefik.ts';

const SOCKET = '/var/run/docker.sock';

const TOOLS = `
services:
  mesh:
    image: ${BUSYBOX_IMAGE}
    read_only: true
    volumes: ["${SOCKET}:${SOCKET}"]
    deploy: { placement: { constraints: [node.hostname == h1] } }
  bare:
    image: ${BUSYBOX_IMAGE}
    volumes: ["${SOCKET}:${SOCKET}"]
    x-shoal: engine-socket
    deploy: { placement: { constraints: [node.hostname == h2] } }
`;

/**
 * The stack of the manual, with images that a bed has. Traefik runs on h1, and a task of `web` on each host.
 */
function traefikStack(version: number): string {
  const manual = readFileSync(join(REPO, 'docs/from-swarm.md'), 'utf8');
  const { traefik, web } = parse(
    /```yaml\n(services:\n {2}traefik:.*?)```/s.exec(manual)?.[1] ?? '',
  ).services;
  const services = {
    traefik: {
      ...traefik,
      image: BUSYBOX_IMAGE,
      entrypoint: ['/traefik', '--api.insecure', '--global.checkNewVersion=false'],
      ports: [...traefik.ports, '8080:8080'],
      volumes: [...traefik.volumes, `${TRAEFIK}:/traefik:ro`],
      deploy: { placement: { constraints: ['node.hostname == h1'] } },
    },
    web: {
      image: WEB_IMAGE,
      hostname: `v${version}-{{.Node.Hostname}}`,
      deploy: { mode: 'global', labels: web.deploy.labels },
    },
  };
  return JSON.stringify({ services });
}

describe.skipIf(!available().ok)('a container that mounts docker.sock', () => {
  let bed: Bed;
  const containerOf = (service: string, other?: Container): Promise<Container> =>
    until(`${service} runs`, scene.HEAL_MS, async () =>
      (await running(bed, service)).find(({ id }) => id !== other?.id),
    );
  const inside = (container: Container, ...args: string[]): Promise<string> =>
    dockerIn(bed, container, SOCKET, ...args);

  beforeAll(async () => {
    bed = await scene.mesh('e2e-docker-socket', 2);
    await scene.deploy(bed, 1, 'tools', TOOLS);
  });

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
      .poll(() => inside(mesh, ...events), { interval: 300 })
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
    await scene.untilAllAlive(bed);
  });

  it('gets a working socket again when its relay is killed', async () => {
    const relay = ok(await bed.exec(1, ['ps', '-C', 'shoal-socket', '-o', 'pid=']));
    ok(await bed.exec(1, ['kill', '-KILL', relay]));
    const platform = async () => inside(await containerOf('tools_mesh'), ...PLATFORM).catch(String);
    await expect.poll(platform, { timeout: scene.HEAL_MS, interval: 500 }).toBe('shoal');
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

  it('can be Traefik, which loses no request to an update, a restart of the agent or a dead host', async ({
    skip,
  }) => {
    const traefik = await fetchTraefik();
    if (!traefik.ok) skip(traefik.why);
    const get = (rest: string): Promise<string> =>
      fetch(`http://${bed.host(1).address}${rest}`, { signal: AbortSignal.timeout(60_000) })
        .then((answer) => answer.text())
        .catch(String);
    const answers: string[] = [];
    /**
     * Sends requests until the change is over, Traefik knows exactly these tasks, and each has answered
     * since.
     */
    async function untilServing(after: string, tasks: string[], change?: Promise<unknown>): Promise<void> {
      let isOver = false;
      const over = Promise.resolve(change).finally(() => {
        isOver = true;
      });
      // Traefik gives tasks equal shares, but in no fixed order.
      const silent = new Set(tasks);
      const serving = until(`after ${after} Traefik sends requests to ${tasks}`, scene.HEAL_MS, async () => {
        const known = (await get(':8080/api/http/services/web@swarm')).match(/"url"/g);
        const isSettled = isOver && known?.length === tasks.length;
        for (const _ of tasks) {
          const answer = (await get('/cgi-bin/host')).trim();
          answers.push(answer);
          if (isSettled) silent.delete(answer);
        }
        return silent.size === 0;
      });
      await Promise.all([over, serving]);
    }
    await untilServing('the deploy', ['v1-h1', 'v1-h2'], scene.deploy(bed, 1, 'site', traefikStack(1)));
    answers.length = 0;
    const updated = ['v2-h1', 'v2-h2'];
    await untilServing('the update', updated, scene.deploy(bed, 2, 'site', traefikStack(2)));
    await untilServing(
      'the restart',
      updated,
      bed
        .stopAgent(1)
        .then(() => bed.startAgent(1))
        .then(() => scene.untilAllAlive(bed)),
    );
    await bed.kill(2);
    await untilServing('the loss of h2', ['v2-h1']);
    expect(answers.filter((answer) => !/^v\d-h\d$/.test(answer))).toEqual([]);
  });
});
