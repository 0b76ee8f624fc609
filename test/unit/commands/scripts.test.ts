/** `scale`, `port`, `ps --format json` and the mounts of `run -v`. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { loadCompose } from '../../../cli/compose/load.ts';
import { service, startFakeAgent, task } from '../../cli/fake-agent.ts';
import { shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

function project(name: string, services: object) {
  const cwd = join(host.dir, name);
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services, volumes: { data: {} } }));
  return { cwd, run: (line: string) => shoal(line.split(' '), { socket: host.socket, cwd }) };
}

const objectsIn = ({ out }: { out: string }) => out.match(/.+/g)?.map((line) => JSON.parse(line)) ?? [];

it('scales only the named services, and lists their containers', async () => {
  const { run } = project('shop', { web: { image: 'web' }, worker: { image: 'worker' } });
  const worker = { Project: 'shop', Service: 'worker', State: 'running', Health: '', ExitCode: 0 };
  for (const count of [2, 3, 1, 0]) {
    expect(await run(`compose scale worker=${count}`)).toMatchObject({ code: 0 });
    expect(objectsIn(await run('compose ps --format json'))).toMatchObject(Array(count).fill(worker));
  }
}, 60_000);

it('shows ports, health and exit codes as Compose does', async () => {
  const { cwd } = project('shop', {
    web: { image: 'web', ports: ['8080:80', '127.0.0.1::53/udp', '[::1]:90:90'] },
  });
  const [spec] = loadCompose({ cwd, env: {} }).services;
  const tasks = [
    task({ ports: ['8080->80/tcp', '5353->53/udp', '90->90/tcp'], hasHealthCheck: true }),
    task({ state: 'stopped' }),
    task({ name: 'shop_web.2', state: 'failed', exitCode: 3 }),
  ];
  const { socket, close } = await startFakeAgent({
    'GET /services': () => [service()],
    'GET /tasks': () => tasks,
    'GET /services/:service': () => ({ ...service(), spec, tasks }),
  });
  onTestFinished(close);
  const run = (line: string) => shoal(['compose', ...line.split(' ')], { socket, cwd });
  const publisher = { URL: '0.0.0.0', TargetPort: 80, PublishedPort: 8080, Protocol: 'tcp' };
  const up = { Health: 'healthy', Publishers: expect.arrayContaining([publisher]) };
  expect(objectsIn(await run('ps --format json'))).toMatchObject([up]);
  expect(objectsIn(await run('ps -a --format json'))).toMatchObject([up, { State: 'exited', ExitCode: 3 }]);
  expect((await run('ps')).out).not.toContain('shop_web.2');
  expect((await run('ps -a')).out).toContain('shop_web.2');
  expect((await run('port web 80')).out).toBe('0.0.0.0:8080\n');
  expect((await run('port web 90')).out).toBe('[::1]:90\n');
  expect((await run('port --protocol udp web 53')).out).toBe('127.0.0.1:5353\n');
  for (const words of ['web 53', '--index 2 web 80'])
    expect(await run(`port ${words}`)).toMatchObject({ code: 1, out: '' });
});

it.each(['data:/data', 'data:/data:ro', '/data', './out:/data', './conf:/data:ro', '/srv/$a:/data'])(
  '`run -v %s` means what it means in the file',
  (mount) => {
    function load(written: string, mounts: string[]) {
      const { cwd } = project('mounts', { tool: { image: 'x', volumes: [written.split('$').join('$$')] } });
      writeFileSync(join(cwd, 'conf'), 'text');
      const { services, files, binds } = loadCompose({ cwd, env: {}, only: ['tool'], mounts });
      return { services, files, binds };
    }
    expect(load('./replaced:/data', [mount])).toEqual(load(mount, []));
  },
);
