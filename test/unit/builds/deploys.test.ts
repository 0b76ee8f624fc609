/** When a deploy builds, and what it then runs, with a fake Docker and an agent that only stores services. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BUILD_CHECKSUM_LABEL, BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import { type FakeAgent, service, startFakeAgent } from '../../cli/fake-agent.ts';
import { shoal } from '../../cli/run.ts';
import { type Builder, playBuilds, stories } from '../../laws/builds.ts';
import { type BuilderKind, FakeDocker } from './fake-docker.ts';

vi.mock('node:child_process', async (original) => ({
  ...(await original<object>()),
  spawn: (_: string, args: string[], { env }: { env: object }) => docker.spawn(args, env),
}));

let docker: FakeDocker;
let agent: FakeAgent;
let root: string;
let stored: { spec: ServiceSpec; updatedAt: string } | undefined;

function write(files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
}

function eraseChecksum(): void {
  delete stored!.spec.Labels![BUILD_CHECKSUM_LABEL];
}

beforeEach(async () => {
  docker = new FakeDocker();
  root = mkdtempSync(join(tmpdir(), 'shoal-builds-'));
  stored = undefined;
  agent = await startFakeAgent();
  agent.answers = {
    'GET /ping': () => ({ host: 'alpha', mesh: 'm', version: '0.9.0' }),
    'GET /images/:image': () => ({ isHere: true }),
    'GET /services': () => (stored ? [service()] : []),
    'GET /services/:service': () => ({ ...stored, tasks: [{ state: 'running' }] }),
    'GET /tasks': () => [],
    'POST /deploy/plan': () => [],
    'POST /deploy': ({ body }) => {
      stored = { spec: Object(body).services[0], updatedAt: docker.now() };
      return [];
    },
  };
  write({ 'compose.yaml': 'services: {web: {build: web}}', 'web/Dockerfile': '', 'web/code': 'one' });
});
afterEach(async () => {
  await agent.close();
  rmSync(root, { recursive: true });
});

const run = (line: string, env = {}, cwd = root) =>
  shoal(line.replace(/deploy|up/, '$& -d').split(' '), {
    socket: agent.socket,
    cwd,
    env: { COMPOSE_PROJECT_NAME: 'shop', ...env },
  });

function running() {
  const task = stored!.spec.TaskTemplate;
  const { code } = docker.images.get(task.ContainerSpec.Labels![BUILT_IMAGE_ID_LABEL]!)!;
  return { code, container: JSON.stringify(task) };
}

async function prune(): Promise<void> {
  docker.tags.clear();
  docker.cache.clear();
}

const TOLD = { code: 0, err: expect.stringContaining('--build') };

it('the law of builds holds with each builder', async () => {
  const builder: Builder = {
    root,
    base: 'scratch',
    shoal: (cwd, ...args) => run(args.join(' '), {}, cwd),
    buildByHand: async (cwd, image) =>
      docker.build(['--tag', image, ...(docker.kind === 'classic' ? [] : ['--load']), cwd]),
    prune,
    running: async () => running(),
  };
  const kinds = fc.constantFrom<BuilderKind>('classic', 'buildx', 'remote');
  const law = fc.property(kinds, stories(5), async (kind, story) => {
    docker = Object.assign(new FakeDocker(), { kind });
    stored = undefined;
    await playBuilds(builder, 'shop', story);
    expect([...docker.tags.keys()].filter((tag) => !tag.includes('shop'))).toEqual([]);
  });
  await fc.assert(law, { numRuns: Number(process.env['SHOAL_TEST_SEEDS'] ?? 30), endOnFailure: true });
}, 120_000);

it('fails if the builder keeps its result', async () => {
  await run('deploy');
  docker.kind = 'lossy';
  expect(await run('deploy --build')).toMatchObject({
    code: 1,
    err: expect.stringContaining('BUILDX_BUILDER'),
  });
});

it('`compose up`, --no-build and a dry run build no changed sources, and the next deploy does', async () => {
  await run('compose build');
  await run('compose up');
  write({ 'web/code': 'two' });
  for (const line of ['compose up', 'deploy --no-build'])
    expect(await run(line)).toMatchObject({ code: 0, err: expect.not.stringContaining('--build') });
  expect((await run('deploy --dry-run')).err).toContain('shop-web:latest');
  expect(docker.builds).toHaveLength(1);
  await run('deploy');
  expect(running().code).toBe('two');
});

it.each(['one', 'edited'])(
  '--no-build keeps the build after an unfinished deploy (code: %s)',
  async (code) => {
    await run('deploy');
    const before = stored;
    write({ 'web/code': 'unreleased' });
    await run('deploy');
    stored = before;
    write({ 'web/code': code });
    expect((await run('deploy --no-build')).code).toBe(0);
    expect(stored!.spec).toEqual(before!.spec);
  },
);

it('--no-build ships a build of these sources, as after a failed deploy or one to another mesh', async () => {
  await run('deploy');
  const before = stored;
  write({ 'web/code': 'two' });
  await run('deploy');
  stored = before;
  expect((await run('deploy --no-build')).code).toBe(0);
  expect(running().code).toBe('two');
  expect(docker.builds).toHaveLength(2);
});

it('--no-build keeps a build of these sources that another machine has made since', async () => {
  await run('compose build');
  const old = docker.tags.get('shop-web:latest')!;
  write({ 'web/code': 'two' });
  await run('deploy');
  docker.tags.set('shop-web:latest', old);
  await run('deploy --no-build');
  expect(running().code).toBe('two');
});

it('--no-build ships what the user has just built, also from the cache', async () => {
  await run('deploy');
  const before = stored;
  write({ 'web/code': 'two' });
  await run('deploy');
  stored = before;
  for (const code of ['two', 'one', 'three']) {
    write({ 'web/code': code });
    await run('compose build');
    write({ 'web/code': 'edited since' });
    await run('deploy --no-build');
    expect(running().code).toBe(code);
  }
  write({ 'web/code': 'four' });
  docker.build(['--tag', 'shop-web:latest', join(root, 'web')]);
  await run('deploy --no-build');
  expect(running().code).toBe('four');
});

it('replaces no container for the first checksum of a service that 0.5 has stored', async () => {
  await run('deploy');
  const before = running();
  eraseChecksum();
  for (const _ of [1, 2]) expect(await run('deploy')).toMatchObject(TOLD);
  expect(docker.builds).toHaveLength(1);
  await run('deploy --build');
  expect(await run('deploy')).toMatchObject({ code: 0, err: '' });
  expect(running()).toEqual(before);
});

it('deploys a new build of the same sources, and not an old build of others', async () => {
  await run('deploy');
  const old = docker.tags.get('shop-web:latest')!;
  write({ 'web/code': 'two' });
  await run('deploy');
  const before = running();
  docker.tags.set('shop-web:latest', old);
  docker.cache.clear();
  await run('deploy');
  expect(running()).toEqual(before);
  await run('compose build --no-cache');
  await run('deploy');
  expect(running().container).not.toBe(before.container);
});

it.each([false, true])(
  'an old image of Compose does not undo the release of another machine (with a checksum: %s)',
  async (hasChecksum) => {
    docker.build(['--tag', 'old', '--label', 'com.docker.compose.service=web', join(root, 'web')]);
    write({ 'web/code': 'two' });
    await run('deploy');
    if (!hasChecksum) eraseChecksum();
    docker.tags.set('shop-web:latest', docker.tags.get('old')!);
    expect((await run('deploy')).code).toBe(0);
    expect(running().code).toBe('two');
  },
);

it('builds again if the checksum belongs to another image than the one that runs', async () => {
  await run('deploy');
  const { TaskTemplate } = stored!.spec;
  write({ 'web/code': 'two' });
  await run('deploy');
  stored!.spec.TaskTemplate = TaskTemplate;
  await prune();
  await run('deploy');
  expect(running().code).toBe('two');
});

it('builds the mended code after the first build of a service was rolled back', async () => {
  write({ 'compose.yaml': 'services: {web: {image: nginx}}' });
  await run('deploy');
  const before = stored;
  write({ 'compose.yaml': 'services: {web: {build: web}}' });
  await run('deploy');
  stored = before;
  write({ 'web/code': 'mended' });
  await run('deploy');
  expect(running().code).toBe('mended');
});

/** Pushes the present build, makes the user a deployer, and returns the digest. */
function pushAsDeployer(): string {
  const id = docker.tags.get('app:latest')!;
  docker.pushed.add(id);
  agent.answers['GET /images/:image'] = () => ({ isHere: true, needsUploadName: true });
  agent.answers['GET /images'] = () => ({ images: [{ id, names: [] }], silent: [] });
  return id;
}

it("runs a deployer's pushed build by its digest, since the tag may name another image", async () => {
  write({ 'compose.yaml': 'services: {web: {build: web, image: "app:latest"}}' });
  await run('compose build');
  const digest = pushAsDeployer();
  await run('deploy --build');
  expect(stored?.spec.TaskTemplate.ContainerSpec.Image).toBe(`app:latest@${digest}`);
  write({
    'compose.yaml': 'services: {web: {build: web, image: "app:latest", x-shoal: {update: {every: 1h}}}}',
  });
  expect(await run('deploy --build')).toMatchObject({ code: 0 });
  expect(stored?.spec.TaskTemplate.ContainerSpec.Image).toBe('app:latest');
});

it('replaces no container when a deployer has pushed the running build', async () => {
  write({ 'compose.yaml': 'services: {web: {build: web, image: "app:latest"}}' });
  await run('deploy');
  const before = stored!.spec;
  pushAsDeployer();
  expect(await run('deploy')).toMatchObject({ code: 0, err: '' });
  expect(stored!.spec).toEqual(before);
});

it('uses the image that it has where the Dockerfile is missing', async () => {
  await run('deploy');
  rmSync(join(root, 'web'), { recursive: true });
  expect(await run('deploy')).toMatchObject(TOLD);
});

it('builds the service of a context first, and follows its sources', async () => {
  const web = '{build: {context: web, additional_contexts: {b: "service:base"}}}';
  const file = `services: {web: ${web}, base: {build: base, profiles: [never]}}`;
  for (const code of ['a', 'b']) {
    write({ 'compose.yaml': file, 'base/Dockerfile': '', 'base/code': code });
    await run('deploy');
    expect(running().code).toBe(`${code}one`);
  }
});

it('keeps secrets and arguments out of command lines and requests, and names what a build lacks', async () => {
  const web = '{build: {context: web, args: [TOKEN], secrets: [{source: npm, target: rc}]}}';
  write({ 'compose.yaml': `{services: {web: ${web}}, secrets: {npm: {environment: NPM}}}` });
  expect(await run('deploy')).toMatchObject({ code: 1, err: expect.stringContaining('NPM') });
  await run('deploy', { NPM: 'hush-1', TOKEN: 'hush-2' });
  const { args, env } = docker.builds[0]!;
  expect(env).toHaveProperty(/id=rc,env=(\w+)/.exec(args.join(' '))![1]!, 'hush-1');
  expect(JSON.stringify([args, agent.asked])).not.toContain('hush');
  docker.kind = 'classic';
  expect((await run('deploy', { NPM: 'other', TOKEN: 'hush-2' })).code).toBe(0);
  expect((await run('deploy', { NPM: 'other', TOKEN: 'other' })).err).toContain('docker-buildx');
});

/** Leaves the present code only in the registry, as `app:latest`. */
async function publish(): Promise<void> {
  write({ 'compose.yaml': 'services: {web: {build: web, image: "app:latest"}}' });
  docker.build(['--tag', 'app:latest', join(root, 'web')]);
  const id = docker.tags.get('app:latest')!;
  docker.registry.set('app:latest', id);
  docker.pushed.add(id);
  await prune();
}

it("law: a service that runs a build never returns to the registry's old image", async () => {
  await publish();
  const round = fc.record({
    code: fc.constantFrom('a', 'b', 'c'),
    isFresh: fc.boolean(),
    fails: fc.boolean(),
  });
  const law = fc.property(fc.array(round, { minLength: 4, maxLength: 4 }), async (rounds) => {
    await run('deploy --build');
    for (const { code, isFresh, fails } of rounds) {
      const { TaskTemplate } = stored!.spec;
      write({ 'web/code': code });
      if (isFresh) await prune();
      await run('deploy');
      expect(running().code).toBe(code);
      if (fails) stored!.spec.TaskTemplate = TaskTemplate;
    }
  });
  await fc.assert(law, { numRuns: 5, endOnFailure: true });
}, 120_000);

it.each([false, true])('keeps pulling, and sends what the hosts may not pull (%s)', async (isPullDenied) => {
  await publish();
  agent.answers['GET /images/:image'] = () => ({ isHere: true, isPullDenied });
  for (const isFresh of [true, false, true]) {
    write({ 'web/code': docker.now() });
    if (isFresh) await prune();
    expect(await run('deploy')).toMatchObject(TOLD);
    expect(stored!.spec.TaskTemplate.ContainerSpec.Image).toMatch(
      isPullDenied ? /^app:\w{12}$/ : /^app:latest$/,
    );
  }
  expect(docker.builds).toHaveLength(1);
});

it('law: equal builds run once, and each service gets its own code under its own name', async () => {
  const drawn = fc.record({ context: fc.constantFrom('a', 'b'), target: fc.constantFrom('x', 'y') });
  const law = fc.property(fc.array(drawn, { minLength: 5, maxLength: 5 }), async (builds) => {
    docker = new FakeDocker();
    const services = Object.fromEntries(
      builds.map((build, at) => [`s${at}`, { build, image: `shop_s${at}` }]),
    );
    write({ 'compose.yaml': JSON.stringify({ services }), 'a/Dockerfile': '', 'b/Dockerfile': '' });
    const distinct = new Set(builds.map(({ context, target }) => context + target));
    for (const round of [1, 2]) {
      write({ 'a/code': `a${round}`, 'b/code': `b${round}` });
      expect(await run('deploy')).toMatchObject({ code: 0 });
      expect(docker.builds).toHaveLength(distinct.size * round);
      const sent: ServiceSpec[] = Object(
        agent.asked.findLast(({ path }) => path === '/deploy')?.body,
      ).services;
      for (const [at, { context }] of builds.entries()) {
        const { Image } = sent[at]!.TaskTemplate.ContainerSpec;
        expect(Image).toContain(`shop_s${at}:`);
        expect(docker.images.get(docker.tags.get(Image)!)?.code).toBe(context + round);
      }
    }
    // Otherwise a build of one service would replace its containers for nothing.
    const before = docker.tags.get('shop_s4:latest');
    await run('compose build s4');
    expect(docker.tags.get('shop_s4:latest')).toBe(before);
  });
  await fc.assert(law, { numRuns: 4, endOnFailure: true });
}, 120_000);

it('says in one line that Docker has not described an image', async () => {
  const spawn = docker.spawn.bind(docker);
  docker.spawn = (args, env) => spawn(args[1] === 'inspect' ? ['rmi', 'nothing'] : args, env);
  expect(await run('deploy')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/^shoal: .*inspect.*\n$/),
  });
});

it("`compose up` on a fresh machine does not replace a build with the registry's old image", async () => {
  await publish();
  write({ 'web/code': 'two' });
  await run('compose up --build');
  for (const code of ['two', 'three']) {
    write({ 'web/code': code });
    await prune();
    await run('compose up');
    expect(running().code).toBe(code);
  }
});
