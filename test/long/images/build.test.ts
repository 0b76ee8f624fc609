// Images that `deploy` builds, images for another processor (rule N23), and tasks that live together. Host 1
// has the classic image store, and host 2 that of containerd.

import { globSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { contextPaths } from '../../../cli/actions/build/checksum.ts';
import { type Ran, shoal } from '../../cli/run.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { BUILDX, configWithBuildx } from '../../hosts/buildx.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { BUSYBOX_IMAGE, WEB_IMAGE } from '../../hosts/images.ts';
import { tell } from '../../hosts/mesh.ts';
import { registryAvailable, registryOf } from '../../hosts/registry.ts';
import { must } from '../../hosts/run.ts';
import { cli, deploy as deployText, HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { type Builder, playBuilds, type Story } from '../../laws/builds.ts';

const needs = [await registryAvailable(), await BUILDX.fetch()];
for (const need of needs) if (!need.ok) console.warn(`left out: builds on real hosts, because ${need.why}`);
const FOREIGN = process.arch === 'arm64' ? 'linux/amd64' : 'linux/arm64';
const QUICK = 'stop_grace_period: 0s, deploy: {mode: global, update_config: {parallelism: 0, monitor: 1s}}';
const OPTIONS = 'extra_hosts: ["host.docker.internal:host-gateway"], dns_opt: ["timeout:2"]';

/** A file of 2016, with images that these hosts have. */
const OLD = `version: '2'
services:
  web:
    image: ${WEB_IMAGE}
    volumes_from:
      - app
    ports:
      - 80:80
  fpm:
    image: ${BUSYBOX_IMAGE}
    volumes_from:
      - app
  app:
    image: ${BUSYBOX_IMAGE}
  db:
    image: ${BUSYBOX_IMAGE}
    volumes:
      - database:/var/lib/mysql
volumes:
  database:
`;

let bed: Bed;
let cwd: string;
let config: string;

const envOf = (builder: number) => ({
  PATH: process.env.PATH ?? '',
  HOME: cwd,
  DOCKER_HOST: `unix://${bed.host(builder).dockerSocket}`,
  ...(builder === 2 ? { DOCKER_CONFIG: config } : { DOCKER_BUILDKIT: '0' }),
});

/** Builds with the engine of `builder`, like a laptop, and deploys through the other host. */
function deploy(builder: number, stack: string, service: string, ...flags: string[]) {
  writeFileSync(join(cwd, 'compose.yaml'), `services:\n  page: {${service}}\n`);
  return shoal(['deploy', ...flags, stack], {
    socket: bed.host(3 - builder).shoalSocket,
    cwd,
    env: envOf(builder),
  });
}

/** Returns the result of the deploy. */
async function serve(builder: number, text: string): Promise<string> {
  writeFileSync(join(cwd, 'text'), text);
  const service = `build: {context: ., args: {LABEL: built}}, ${OPTIONS}, ${QUICK}`;
  const { code, out, err } = await deploy(builder, 'site', service, '--build', '--json');
  expect(code, out + err).toBe(0);
  await until(`both hosts serve "${text}"`, HEAL_MS, async () => {
    const tasks = await running(bed, 'site_page');
    const pages = await Promise.all(
      tasks.map(({ host, id }) => bed.docker(host, 'exec', id, 'cat', '/www/index.html')),
    );
    return pages.length === 2 && pages.every(({ stdout }) => stdout === text);
  });
  return JSON.parse(out).data[0].result;
}

/** `unit/mesh/auction/platforms.test.ts` checks the words. */
function expectRefusal({ code, err }: Ran): void {
  expect([code, err.trim().split('\n').at(-1)]).toEqual([1, expect.stringContaining(FOREIGN)]);
}

const containers = async () => (await running(bed, 'site_page')).map(({ id }) => id).sort();
const imagesOn = async (host: number, name: string) =>
  ok(await bed.docker(host, 'images', '--format', '{{.Tag}}', name))
    .split('\n')
    .filter(Boolean);

async function importForeign(host: number, image: string): Promise<void> {
  const script = `tar -C ${cwd} -c text | docker import --platform ${FOREIGN} - ${image}`;
  ok(await bed.exec(host, ['sh', '-c', script]));
}

const dockerOf = (host: number, ...args: string[]) => must(['docker', ...args], { env: envOf(host) });

const builderOn = (host: number): Builder => ({
  root: bed.host(1).dir,
  base: WEB_IMAGE,
  shoal: (folder, ...args) =>
    shoal(args, { socket: bed.host(3 - host).shoalSocket, cwd: folder, env: envOf(host) }),
  buildByHand: (folder, image) => dockerOf(host, 'build', '--tag', image, folder),
  async prune(image) {
    await bed.docker(host, 'rmi', image);
    await dockerOf(host, 'builder', 'prune', '--all', '--force');
  },
  async running(service) {
    await until('one container is left', HEAL_MS, async () => (await running(bed, service)).length === 1);
    const task = (await running(bed, service))[0]!;
    return { container: task.id, code: ok(await bed.docker(task.host, 'exec', task.id, 'cat', '/code')) };
  },
});

function folderWith(files: Record<string, string>): string {
  const folder = mkdtempSync(join(bed.host(1).dir, 'with,comma-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

describe.skipIf(needs.some((need) => !need.ok))('hosts of both image stores', () => {
  beforeAll(async () => {
    bed = await mesh('e2e-build', 2, { classicStore: [1] });
    expect((await bed.docker(2, 'info')).stdout).toContain('io.containerd.snapshotter');
    cwd = join(bed.host(1).dir, 'site');
    mkdirSync(cwd);
    config = configWithBuildx(join(bed.host(1).dir, 'with-buildx'));
    writeFileSync(
      join(cwd, 'Dockerfile'),
      `FROM ${WEB_IMAGE}\nARG LABEL\nLABEL text=$LABEL\nCOPY text /www/index.html\n`,
    );
    writeFileSync(join(cwd, 'text'), 'text');
  });
  afterAll(() => bed?.down());

  it('run an image that one has built, with the arguments and options of its service', async () => {
    expect(await serve(2, 'one')).toBe('created');
    for (const { host, id, labels } of await running(bed, 'site_page')) {
      expect(labels['text']).toBe('built');
      const { stdout } = await bed.docker(host, 'exec', id, 'cat', '/etc/hosts', '/etc/resolv.conf');
      expect(stdout).toMatch(/^[\d.]+\s+host\.docker\.internal$/m);
      expect(stdout).toContain('timeout:2');
    }
  });

  it('make no new release of unchanged files', async () => {
    const before = await containers();
    expect(await serve(2, 'one')).toBe('unchanged');
    expect(await containers()).toEqual(before);
  });

  it('make none when the bundled command deploys them with an engine that never built them', async () => {
    const before = await containers();
    const { data } = JSON.parse(ok(await bed.exec(1, ['shoal', 'deploy', '--json', 'site'], { cwd })));
    expect(data).toMatchObject([{ result: 'unchanged' }]);
    expect(await containers()).toEqual(before);
  });

  it('run what the other one has built, and prune it', async () => {
    await serve(1, 'two');
    expect(await cli(bed.host(1), 'rm', '--stack', 'site')).toMatchObject({ code: 0 });
    // A machine that builds for another host keeps its images, like a laptop: here `latest`, `by-deploy-…`
    // and one exact tag.
    await until('only the images of the builders are left', HEAL_MS, async () => {
      await cli(bed.host(1), 'image', 'prune');
      return (await imagesOn(1, 'site-page')).length === 3 && (await imagesOn(2, 'site-page')).length === 3;
    });
  });

  it('prune an image that the containerd store has built for its own agent', async () => {
    writeFileSync(join(cwd, 'text'), 'own');
    const { code, out, err } = await shoal(['deploy', 'own'], {
      socket: bed.host(2).shoalSocket,
      cwd,
      env: envOf(2),
    });
    expect(code, out + err).toBe(0);
    expect(await cli(bed.host(1), 'rm', '--stack', 'own')).toMatchObject({ code: 0 });
    await until('no such image is left', HEAL_MS, async () => {
      await cli(bed.host(1), 'image', 'prune');
      return [...(await imagesOn(1, 'own-page')), ...(await imagesOn(2, 'own-page'))].length === 0;
    });
  });

  it.each<[number, Story]>([
    [1, { tag: '', rounds: [[], ['by hand', 'edit'], ['prune', 'checkout', 'ignored']] }],
    [2, { tag: '', rounds: [['build'], ['edit'], ['prune', 'checkout', 'ignored']] }],
    [1, { tag: 'latest', rounds: [['by hand', 'edit']] }],
    [2, { tag: 'prod', rounds: [[], ['edit']] }],
  ])('follow the sources that host %i builds: %j', async (host, story) => {
    await playBuilds(builderOn(host), `law${host}${story.tag}`, story);
    expect(await imagesOn(host, 'temporary-tag.invalid/shoal')).toEqual([]);
  });

  it('build from sources with secrets and a service as context, and keep the checksum for the printed file', async () => {
    const build = { network: 'none', secrets: ['a', 'b'], additional_contexts: { base: 'service:base' } };
    const services = { web: { build }, base: { build: 'base', profiles: ['never'] } };
    const secrets = { a: { file: 'a' }, b: { environment: 'B' } };
    const folder = folderWith({
      'compose.yaml': JSON.stringify({ name: 'kit', services, secrets }),
      Dockerfile:
        'FROM base\nRUN --mount=type=secret,id=a --mount=type=secret,id=b cat /run/secrets/* >>/code',
      'base/Dockerfile': `FROM ${WEB_IMAGE}\nCOPY code /`,
      'base/code': '1',
      a: '2',
      '.env': 'B=3',
    });
    const builder = builderOn(2);
    const { code, err } = await builder.shoal(folder, 'deploy');
    expect(code, err).toBe(0);
    expect((await builder.running('kit_web')).code).toBe('123');
    const printed = folderWith({ 'compose.yaml': (await cli(bed.host(1), 'stack', 'config', 'kit')).out });
    for (const again of [[printed], [folder, '--build']]) {
      const { out } = await builder.shoal(again[0]!, 'deploy', '--json', ...again.slice(1));
      expect(JSON.parse(out).data[0].result).toBe('unchanged');
    }
  });

  it('count as sources the files that BuildKit copies', async () => {
    const files = ['x.log', 'X.LOG', 'a/x.log', 'a/b/y.md', 'a/b/c/x.log', '(g)/y.md', 'g/y.md', 'c++/z.h'];
    const patterns = '* *.log **/*.log **.log /a ./a/b/ a/** a/*/y.md **/b (g) c++ [a-c] ?.log #a';
    const line = fc.tuple(fc.constantFrom('', '', '!', ' '), fc.constantFrom(...patterns.split(' ')));
    const law = fc.property(fc.array(line, { minLength: 2, maxLength: 4 }), async (lines) => {
      const folder = folderWith({
        ...Object.fromEntries(files.map((path) => [path, path])),
        '.dockerignore': `\uFEFF${lines.map((parts) => parts.join('')).join('\r\n')}`,
        Dockerfile: 'FROM scratch\nCOPY . /',
      });
      const out = mkdtempSync(join(bed.host(1).dir, 'copied-'));
      await dockerOf(2, 'build', '--output', out, folder);
      const filesIn = (paths: string[]) => files.filter((path) => paths.includes(path));
      expect(filesIn(contextPaths(folder))).toEqual(filesIn(globSync('**', { cwd: out })));
    });
    await fc.assert(law, { numRuns: 15, endOnFailure: true });
  });

  it('refuse a build for another processor before it is sent', async () => {
    const build = `build: {dockerfile_inline: "FROM scratch\\nCOPY text /", platforms: [${FOREIGN}]}`;
    expectRefusal(await deploy(2, 'built', build));
    expect(await imagesOn(1, 'built-page')).toEqual([]);
  });

  it('build an image anew that is here for another processor', async () => {
    await importForeign(2, 'stale-page');
    const { code, out, err } = await deploy(2, 'stale', `build: ., ${QUICK}`);
    expect(code, out + err).toBe(0);
  });

  it.each([1, 2])('refuse an image for another processor that was loaded on host %i', async (host) => {
    await importForeign(host, `loaded:${host}`);
    expectRefusal(await deploy(1, 'loaded', `image: "loaded:${host}"`, '--detach'));
  });

  it('refuse a platform that no host emulates', async () => {
    expectRefusal(await deploy(1, 'asked', `image: "loaded:1", platform: ${FOREIGN}`, '--detach'));
  });

  it("refuse a registry's image for another processor, also from docker stack deploy", async () => {
    const registry = registryOf(bed, 5000);
    await registry.start();
    const image = `${registry.address}/foreign:1`;
    await importForeign(1, image);
    ok(await bed.docker(1, 'push', image));
    const digest = ok(await bed.docker(1, 'inspect', '-f', '{{index .RepoDigests 0}}', image));
    ok(await bed.docker(1, 'rmi', image));
    expectRefusal(await deploy(1, 'pulled', `image: "${image}"`, '--detach'));
    const stack = await dockerAt(bed.host(1), ['stack', 'deploy', '-c', join(cwd, 'compose.yaml'), 'swarm']);
    expect(stack).toMatchObject({ code: 1, stderr: expect.stringContaining(FOREIGN) });
    expectRefusal(await deploy(1, 'pinned', `image: "${digest}"`, '--detach'));
  });

  it('run the three services of an old file with volumes_from on one host', async () => {
    await deployText(bed, 1, 'old', OLD);
    await until('all four tasks run', HEAL_MS, async () => {
      const found = await Promise.all(['web', 'fpm', 'app', 'db'].map((name) => running(bed, `old_${name}`)));
      return found.every(({ length }) => length === 1);
    });
    const places = await Promise.all(['web', 'fpm', 'app'].map((name) => running(bed, `old_${name}`)));
    expect(new Set(places.flat().map(({ host }) => host)).size).toBe(1);
  });

  it('give a task with the network of another one its names, and a new container with that one', async () => {
    const client = `client: {image: "${BUSYBOX_IMAGE}", network_mode: "service:vpn"}`;
    const others = `vpn: {image: "${WEB_IMAGE}"}\n  asker: {image: "${BUSYBOX_IMAGE}"}`;
    await deployText(bed, 1, 'net', `services:\n  ${client}\n  ${others}\n`);
    const idOf = async (service: string) => (await running(bed, `net_${service}`))[0];
    const page = async (service: string, url: string): Promise<string> => {
      const task = await idOf(service);
      return task ? (await bed.docker(task.host, 'exec', task.id, 'wget', '-qO-', url)).stdout : '';
    };
    const untilServes = () =>
      until('both ways lead to the page', HEAL_MS, async () => {
        const pages = [await page('client', 'http://127.0.0.1/'), await page('asker', 'http://client/')];
        return pages.every((text) => text === 'shoal web\n');
      });
    await untilServes();
    const before = await idOf('client');
    await tell(bed.host(2), 'restart', 'net_vpn.1');
    await until('the client has a new container', HEAL_MS, async () => {
      const tasks = await running(bed, 'net_client');
      return tasks.length === 1 && tasks[0]?.id !== before?.id;
    });
    await untilServes();
  });

  it('send an image that a user has built and not pushed, so that the service outlives its host', async () => {
    const registry = registryOf(bed, 5000);
    await registry.start();
    const image = `${registry.address}/team-app`;
    writeFileSync(join(cwd, 'text'), 'team');
    ok(await bed.exec(2, ['docker', 'build', '-t', image, cwd], { env: { DOCKER_BUILDKIT: '0' } }));
    const deployTeam = async (stack: string, keys: string): Promise<void> => {
      const service = `{image: "${image}", stop_grace_period: 0s, deploy: {replicas: 2}, ${keys}}`;
      writeFileSync(join(cwd, 'compose.yaml'), `services:\n  web: ${service}\n`);
      const { code, out, err } = await shoal(['deploy', stack], {
        socket: bed.host(2).shoalSocket,
        cwd,
        env: envOf(2),
      });
      expect(code, out + err).toBe(0);
    };
    const hostsOf = async (service: string) => (await running(bed, service)).map(({ host }) => host).sort();
    const showsRisk = async () => (await cli(bed.host(1), 'status')).out.includes('the image of bare_web or');
    await deployTeam('team', 'build: .');
    expect(await hostsOf('team_web')).toEqual([1, 2]);

    // Without `build` nothing is sent, which is a risk until the registry has the image.
    await deployTeam('bare', '');
    expect(await hostsOf('bare_web')).toEqual([2, 2]);
    await until('the risk is shown', HEAL_MS, showsRisk);
    expect((await cli(bed.host(1), 'whatif', '--json')).out).toContain('which h1 has failed to get');
    ok(await bed.docker(2, 'push', image));
    await until('the risk is gone', HEAL_MS, async () => !(await showsRisk()));
    await deployTeam('pushed', 'build: .');
    expect((await running(bed, 'pushed_web')).map(({ labels }) => labels['shoal.built'])).toEqual([
      undefined,
      undefined,
    ]);

    await registry.stop();
    await bed.kill(2);
    await until('host 1 runs both replicas', HEAL_MS, async () => {
      const ids = ok(await bed.docker(1, 'ps', '--quiet', '--filter', 'name=team_web'));
      return ids.trim().split('\n').length === 2;
    });
  });
});
