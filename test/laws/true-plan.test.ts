/**
 * A dry run names everything that the deploy then replaces or runs. The oracle is the containers of a
 * simulated mesh.
 */
import childProcess from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { DeployCommand } from '../../protocol/base/input.ts';
import { dryRunDeploy } from '../../protocol/control/commands/dry-run.ts';
import { volumesToFind } from '../../protocol/model/volumes/search.ts';
import { listServices, serviceDetail } from '../../protocol/views/queries/services.ts';
import { tagsToResolve } from '../../protocol/views/queries/tags.ts';
import { commandOk, runFor } from '../../sim/mesh/mesh.ts';
import { startFakeAgent } from '../cli/fake-agent.ts';
import { shoal } from '../cli/run.ts';
import { FakeDocker } from '../unit/builds/fake-docker.ts';
import { hostOf } from '../unit/mesh/scenario.ts';
import { usersMesh } from '../unit/mesh/users.ts';
import { draw, SEEDS } from './projects.ts';

function useFakeDocker(): void {
  const docker = new FakeDocker();
  const spawn = (_: string, args: string[], { env }: { env: object }) => docker.spawn(args, env);
  const spy = vi.spyOn(childProcess, 'spawn').mockImplementation(spawn as never);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

const FIRST = { job: 0, app: 0, tag: 0, variable: 0, failure: 0, nothing: 0 };
type Versions = typeof FIRST;
const EDITS = Object.keys(FIRST) as (keyof Versions)[];

function writeProject(cwd: string, versions: Versions): void {
  const services = {
    db: { image: 'db:1', volumes: ['db:/data'], environment: { V: versions.variable } },
    queue: { image: 'queue:1', pull_policy: 'missing', volumes: ['queue:/data'] },
    pool: {
      image: 'pool:1',
      pull_policy: 'missing',
      volumes: ['pool:/data'],
      depends_on: { db: { condition: 'service_started', restart: true } },
    },
    job: { ...(versions.failure % 2 ? { image: 'job:bad' } : { build: 'job' }), restart: 'no' },
    web: { build: 'app', depends_on: { job: { condition: 'service_completed_successfully' } } },
    store: { build: { context: 'app', dockerfile: 'Store' }, volumes: ['store:/data'] },
  };
  const volumes = { db: {}, queue: {}, pool: {}, store: {} };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ name: 'shop', services, volumes }));
  for (const folder of ['job', 'app'] as const) {
    mkdirSync(join(cwd, folder), { recursive: true });
    for (const file of ['Dockerfile', 'Store']) writeFileSync(join(cwd, folder, file), `# ${file}`);
    writeFileSync(join(cwd, folder, 'code'), `${folder} ${versions[folder]}`);
  }
}

async function startShop(versions: Versions) {
  useFakeDocker();
  const image = (name: string) =>
    name.includes('job') ? { exitMs: 1_000, exitCode: name.includes('job:bad@') ? 1 : 0 } : {};
  const { mesh, state } = usersMesh(1, { image });
  const host = hostOf(mesh, 1);
  function commandOf(body: unknown): DeployCommand {
    const wanted: DeployCommand = { command: 'deploy', stack: 'shop', services: Object(body).services };
    const digest = `sha256:${String(versions.tag).padEnd(64, 'a')}`;
    const tags = Object.fromEntries(tagsToResolve(state(), wanted).map((use) => [use.image, { digest }]));
    const found = Object.fromEntries(volumesToFind(state(), wanted).map((name) => [name, []]));
    return { ...wanted, tags, volumes: { found, silent: [] } };
  }
  const agent = await startFakeAgent();
  agent.answers = {
    'GET /ping': () => ({ host: 'alpha', mesh: 'm', version: '0.9.0' }),
    'GET /images/:image': () => ({ isHere: true }),
    'GET /services': () => listServices(state()),
    'GET /services/:service': ({ path }) =>
      serviceDetail(state(), state().services.get(path.split('/').at(-1)!)!),
    'GET /services/:service/history': () => [],
    'GET /tasks': () => [],
    'POST /deploy/plan': ({ body }) => dryRunDeploy(state(), commandOf(body)),
    'POST /deploy': ({ body }) => Object(commandOk(mesh, host, commandOf(body)).result).data,
  };
  const cwd = mkdtempSync(join(tmpdir(), 'shoal-plan-'));
  onTestFinished(async () => {
    await agent.close();
    rmSync(cwd, { recursive: true });
  });
  /** `started`: the services that have got a new container. */
  return async function deploy(flag: string) {
    writeProject(cwd, versions);
    const before = new Set(host.engine.containers.values());
    const ran = await shoal(['deploy', flag], { socket: agent.socket, cwd });
    expect(ran.code, ran.out + ran.err).toBe(0);
    runFor(mesh, 90_000);
    const added = [...host.engine.containers].filter(([, container]) => !before.has(container));
    return { ...ran, started: added.map(([name]) => /shop[_-]([a-z]+)/.exec(name)![1]!) };
  };
}

it.each(SEEDS)(
  'a dry run names all that the deploy replaces or runs, with seed %i',
  async (seed) => {
    const versions = { ...FIRST };
    const deploy = await startShop(versions);
    expect((await deploy('-d')).started).toHaveLength(6);
    const single = (await draw(fc.shuffledSubarray(EDITS, { minLength: EDITS.length }), seed)).map((edit) => [
      edit,
    ]);
    const mixed = await draw(fc.array(fc.subarray(EDITS), { minLength: 4, maxLength: 4 }), seed);
    for (const edits of [...single, ...mixed]) {
      for (const edit of edits) versions[edit]++;
      const plan = await deploy('--dry-run');
      const real = await deploy('-d');
      expect(plan.started).toEqual([]);
      for (const name of real.started)
        expect(plan.out).toMatch(new RegExp(`shop_${name}\\.1 +(replaced|created)`));
      for (const name of ['job', 'db', 'queue', 'pool', 'store']) {
        const effect = name === 'job' ? 'runs again' : 'has data and restarts';
        const isStarted = real.started.includes(name);
        expect(plan.out.includes(`shop_${name}: updated\n  ${effect}`), `${name}\n${plan.out}`).toBe(
          isStarted,
        );
        expect(new RegExp(`shop_${name} .*${effect}`).test(real.out), real.out).toBe(isStarted);
      }
      for (const { out, err } of [plan, real]) {
        const subjectsOf = (advice: string) =>
          (out + err).match(new RegExp(`(?<=note: )\\w+(?=.*${advice})`, 'g'));
        expect(subjectsOf('the newer image of db:1')).toEqual(versions.tag > 0 ? ['shop_db'] : null);
        expect(subjectsOf('build context')).toEqual(edits.includes('app') ? ['shop_store'] : null);
      }
    }
  },
  120_000,
);
