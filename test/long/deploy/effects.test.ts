// Files, proxies and secrets of the command line's machine reach the tasks, or the deploy says that they do
// not.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { type Bed, ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

const SQL = 'create table orders (id int);';
const APP = { image: 'shoal/busybox:test', pull_policy: 'never', stop_grace_period: '1s' };

describe.skipIf(!ready.ok)('two hosts and a laptop', () => {
  let bed: Bed;
  let laptop: string;

  beforeAll(async () => {
    laptop = mkdtempSync(join(tmpdir(), 'shoal-laptop-'));
    bed = await scene.mesh('e2e-effects', 2);
  });

  afterAll(async () => {
    await bed?.down();
    rmSync(laptop, { recursive: true, force: true });
  });

  /**
   * Writes a project, which the hosts of `hiddenFrom` do not see. Returns commands that run in its folder.
   */
  async function project(stack: string, files: Record<string, string>, hiddenFrom = [1, 2]) {
    const cwd = join(laptop, stack);
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(cwd, name)), { recursive: true });
      writeFileSync(join(cwd, name), text);
    }
    for (const index of hiddenFrom) ok(await bed.exec(index, ['mount', '-t', 'tmpfs', 'tmpfs', cwd]));
    const { shoalSocket: socket, dockerSocket } = bed.host(1);
    const env = {
      DOCKER_CONFIG: cwd,
      DOCKER_HOST: `unix://${dockerSocket}`,
      PATH: process.env['PATH'] ?? '',
    };
    const run = (args: string[], input = Buffer.alloc(0)) =>
      shoal(args, { socket, cwd, env, stdin: Readable.from([input]) });
    const deploy = (app: object, more: object = {}, ...flags: string[]) => {
      writeFileSync(
        join(cwd, 'compose.yaml'),
        JSON.stringify({ services: { app: { ...APP, ...app } }, ...more }),
      );
      return run(['deploy', ...flags]);
    };
    const inTask = async (...command: string[]) => (await run(['exec', `${stack}_app.1`, ...command])).out;
    return { cwd, run, deploy, inTask };
  }

  it('refuses mounts that would be empty folders, and both ways out of its message work', async () => {
    const { cwd, run, deploy, inTask } = await project('files', {
      'app.conf': 'listen=80',
      'init/01.sql': SQL,
    });
    for (const flags of [[], ['--dry-run'], ['--detach']]) {
      const { code, err } = await deploy(
        { volumes: ['./app.conf:/etc/app.conf', './init:/init'] },
        {},
        ...flags,
      );
      expect([code, err]).toEqual([1, expect.stringMatching(/\.\/app\.conf.*\.\/init/s)]);
    }
    expect(await scene.servicesAt(bed.host(1))).toEqual([]);
    expect(ok(await bed.exec(1, ['ls', '-A', cwd]))).toBe('');

    const tar = execFileSync('tar', ['-C', join(cwd, 'init'), '-cf', '-', '.']);
    expect(await run(['volume', 'restore', join(cwd, 'init'), '--host', 'h1'], tar)).toMatchObject({
      code: 0,
    });
    const app = { volumes: ['./app.conf:/etc/app.conf:ro', './init:/init'] };
    expect(await deploy(app)).toMatchObject({ code: 0 });
    expect(await inTask('cat', '/etc/app.conf', '/init/01.sql')).toBe(`listen=80${SQL}`);

    const before = scene.idsOf(await running(bed, 'files_app'));
    writeFileSync(join(cwd, 'init/01.sql'), 'changed');
    const { code, err } = await deploy(app);
    expect([code, err]).toEqual([0, expect.stringContaining('./init')]);
    expect(scene.idsOf(await running(bed, 'files_app'))).toEqual(before);
    expect(await inTask('cat', '/init/01.sql')).toBe(SQL);
  });

  it("refuses a task on another host than the files', until the operator chooses an empty folder", async () => {
    const { cwd, run, deploy } = await project('other', { 'data/old': 'x' }, [2]);
    const app = { volumes: ['./data:/data'], deploy: { placement: { constraints: ['node.hostname==h2'] } } };
    const { code, err } = await deploy(app);
    expect([code, err]).toEqual([1, expect.stringContaining('./data')]);
    ok(await bed.exec(2, ['mkdir', join(cwd, 'data')]));
    expect(await run(['volume', 'use', join(cwd, 'data'), 'h2'])).toMatchObject({ code: 0 });
    expect(await deploy(app)).toMatchObject({ code: 0, err: expect.stringContaining(join(cwd, 'data')) });
  });

  it('gives builds and tasks the proxies of config.json', async () => {
    const { deploy, inTask } = await project('proxied', {
      'config.json':
        '{"proxies": {"default": {"httpProxy": "http://127.0.0.1:3128", "noProxy": "localhost"}}}',
      Dockerfile: `FROM ${APP.image}\nRUN echo "$HTTP_PROXY" > /built-with\n`,
    });
    const app = { image: 'proxied', build: { context: '.', network: 'none' } };
    const { code, err } = await deploy(app, {}, '--build');
    expect([code, err]).toEqual([0, expect.stringContaining('HTTP_PROXY')]);
    expect(await inTask('sh', '-c', 'echo $http_proxy $NO_PROXY; cat /built-with')).toBe(
      'http://127.0.0.1:3128 localhost\nhttp://127.0.0.1:3128\n',
    );
  });

  it("sets a stack's secret by its short name, until a deploy is confirmed", async () => {
    const { run, deploy, inTask } = await project('sec', { 'pw.txt': 'old' });
    const again = (...flags: string[]) =>
      deploy({ secrets: ['pw'] }, { secrets: { pw: { file: 'pw.txt' } } }, ...flags);
    expect(await again()).toMatchObject({ code: 0 });
    expect(await run(['secret', 'set', 'pw'], Buffer.from('new'))).toMatchObject({ code: 0 });
    expect(await inTask('cat', '/run/secrets/pw')).toBe('new');
    expect(await again()).toMatchObject({ code: 1, err: expect.stringContaining('sec_pw') });
    expect(await inTask('cat', '/run/secrets/pw')).toBe('new');
    expect(await again('--yes')).toMatchObject({ code: 0 });
    expect(await inTask('cat', '/run/secrets/pw')).toBe('old');
  });
});
