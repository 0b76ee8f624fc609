// The package from installation to removal: by one line, in a container image, upgraded, uninstalled.
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type Client, createClient } from '../../../cli/connection/client/client.ts';
import { buildOf } from '../../../cli/setup/bundle/build.ts';
import type { PingInfo } from '../../../protocol/base/contract/api.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, type Host, ok, prepareImages, type Result, raiseBed, until } from '../../hosts/bed.ts';
import { containersOf, happenings, running } from '../../hosts/containers.ts';
import { dockerIn, PLATFORM } from '../../hosts/docker-cli.ts';
import { initPidOf } from '../../hosts/power.ts';
import { fetchFrom, placed, traces } from '../../hosts/reach.ts';
import { must, run } from '../../hosts/run.ts';
import { HEAL_MS } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { load } from '../../hosts/state.ts';
import { dockerRun, FAKE_SYSTEMD, furnish, OWN, UNIT, variant } from './fresh-host.ts';
import { npmEnv, PACK_MS, packageOf, prepareRelease } from './released.ts';

const ready = available();
const release = await prepareRelease();
if (!release.ok) console.warn(`left out: the upgrade from 0.8 by the installer, because ${release.why}`);

const VERSION: string = JSON.parse(readFileSync(join(REPO, 'package.json'), 'utf8')).version;
const BUILD = buildOf(REPO);
/** another build of the same version number */
const NEWER = 'abcdef01';

const PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const LINE = `tar -xzOf "$1" package/cli/install/install.sh | sh -s -- "$@"`;
/** Defines the installer's functions without its last line, which starts it. */
const LOAD_INSTALLER = `eval "$(tar -xzOf "$1" package/cli/install/install.sh | sed '$d')"`;

const WEB = `
services:
  web:
    image: shoal/web:test
    ports: [{ target: 80, mode: host }]
    volumes: [/var/run/docker.sock:/docker.sock]
    deploy: { mode: global }
`;

describe.skipIf(!ready.ok)('a package', () => {
  let bed: Bed;
  let first: Host;
  let second: Host;
  let dir: string;
  let pack: string;
  /**
   * a copy of the packages' libraries, so that the light packages of further versions need not contain them
   */
  let spare: string;

  /** Runs a script in a host as if it were new. */
  const inside = (host: Host, script: string, args: string[] = [], input?: string): Promise<Result> =>
    bed.exec(host.index, ['sh', '-c', script, 'sh', ...args], {
      env: { PATH, SHOAL_SOCKET: '', DOCKER_HOST: '' },
      ...(input === undefined ? {} : { input }),
    });
  const install = (...args: string[]): Promise<Result> => inside(first, LINE, args);
  /**
   * Connects to the agent's socket from the machine, which also works for the container of the second host.
   */
  const api = ({ index }: Host): Client =>
    createClient(
      join('/proc', String(initPidOf(load(bed.name), index)), 'root', 'run', 'shoal', 'shoal.sock'),
    );
  const agentAt = async (host: Host): Promise<Pick<PingInfo, 'version' | 'build' | 'id' | 'mesh'>> => {
    const { version, build, id, mesh } = (await api(host).call('GET /ping', {})).data;
    return { version, build, id, mesh };
  };
  const hostsAtFirst = async () => (await api(first).call('GET /hosts', {})).data;
  const expectLabel = async (): Promise<void> =>
    expect((await hostsAtFirst()).find(({ self }) => self)?.labels).toMatchObject({ disk: 'ssd' });
  const programs = async (): Promise<string[]> => ok(await inside(first, 'ls -A /opt/shoal')).split('\n');
  const untilBothRun = (): Promise<unknown> =>
    until('web runs on both hosts', HEAL_MS, async () => {
      const hosts = new Set((await running(bed, 'shop_web')).map(({ host }) => host));
      return hosts.size === 2;
    });
  const untilBothAlive = (): Promise<unknown> =>
    until('both hosts are alive', HEAL_MS, async () => {
      return (await hostsAtFirst()).filter(({ state }) => state === 'alive').length === 2;
    });

  beforeAll(async () => {
    bed = await raiseBed({ name: `e2e-install-${process.pid}`, hosts: 2 });
    [first, second] = [bed.host(1), bed.host(2)];
    await prepareImages(bed);
    dir = join(first.dir, '..');
    ok(await npm(REPO, 'run', 'release', '--', dir, '--only', process.arch));
    pack = join(dir, `shoal-${VERSION}-linux-${process.arch}.tgz`);
    await must(['env', '-C', dir, 'sha256sum', '--check', `${pack}.sha256`]);
    expect(await must(['tar', '-tzf', pack])).not.toMatch(
      /^package\/(dist\/)?(test|sim|cli\/demo)\/|^package\/(?!dist\/node_modules).*\.ts$/m,
    );
    expect(statSync(pack).size).toBeLessThan(68_000_000);
    spare = join(dir, 'spare');
    await must(['mkdir', spare]);
    await must(['tar', '-xzf', pack, '-C', spare, '--strip-components=2', 'package/dist/node_modules']);
  }, PACK_MS);

  /** Makes a host a new server again. */
  async function renew(host: Host): Promise<void> {
    await bed.kill(host.index);
    await bed.raise(host.index);
    ok(await inside(host, `docker ps --all --quiet | xargs -r docker rm --force`));
    ok(await inside(host, furnish(host)));
  }

  beforeEach(() => renew(first));

  afterAll(() => bed?.down());

  it('is installed by one line, joined by its image, upgraded and uninstalled', {
    timeout: PACK_MS,
  }, async () => {
    ok(await inside(second, furnish(second)));
    // The other tests need only the first host.
    onTestFinished(() => bed.kill(second.index));
    await installsItselfOnce();
    await unpacksADamagedProgramAgain();
    await becomesAnImage();
    await keepsTheOldVersionWhereTheNewOneFails();
    await upgradesByTheSameLine();
    await isTakenAway();
  });

  /** Installs on a host without Node, npm or a registry. The second time there is nothing to do. */
  async function installsItselfOnce(): Promise<void> {
    expect((await inside(first, 'node --version || npm --version')).code).not.toBe(0);
    ok(await install(pack, '--init', '--start', '--', '--label', 'disk=ssd'));
    const agent = await agentAt(first);
    expect(agent).toMatchObject({ version: VERSION, build: BUILD });
    expect(ok(await inside(first, 'cat ~/.bashrc'))).toContain('unix:///run/shoal/shoal.sock');
    const agentPid = async () => ok(await inside(first, `pgrep -f 'agent/mai[n].js'`));
    const before = await agentPid();
    ok(await install(pack, '--init', '--start'));
    expect(await agentPid()).toBe(before);
    expect(await agentAt(first)).toEqual(agent);
    await expectLabel();
  }

  /** Cuts the file of Node short, as a power cut before the disk has it all would. */
  async function unpacksADamagedProgramAgain(): Promise<void> {
    const agent = await agentAt(first);
    // Nobody may write a program while it runs, and the agent's last threads and children end after it.
    const cut = 'until truncate -s 80M /opt/shoal/current/node_modules/.bin/node.v24; do sleep 0.2; done';
    const damage = `${LOAD_INSTALLER}; stop_agent; timeout 30 sh -c '${cut}' || exit`;
    // The second time the program gets its former folder back.
    for (let times = 0; times < 2; times++) {
      ok(await inside(first, `${damage}; rm -r /opt/shoal/current/node_modules/.cache`, [pack]));
      expect(await inside(first, 'shoal version')).toMatchObject({ code: 1 });
      ok(await install(pack, '--start'));
      expect(await agentAt(first)).toEqual(agent);
    }
  }

  /**
   * Runs the agent from an image: it joins, runs tasks, adopts them after a restart, and does not touch its
   * own container.
   */
  async function becomesAnImage(): Promise<void> {
    const env = { DOCKER_HOST: `unix://${second.dockerSocket}` };
    await must(['sh', join(REPO, 'cli/install/image.sh'), pack], { env });
    // The kernel of the test hosts may have no WireGuard.
    ok(await inside(second, `${dockerRun()} --device /dev/net/tun shoal:${VERSION}`));
    await until('its agent answers', HEAL_MS, () => agentAt(second).catch(() => null));
    expect((await agentAt(second)).build).toBe(BUILD);
    const invite = ok(await inside(first, 'shoal invite'));
    ok(await inside(second, 'docker exec shoal shoal join "$1"', [invite]));
    ok(await inside(first, 'shoal deploy -f - shop', [], WEB));
    await untilBothRun();
    const web = await Promise.all((await running(bed, 'shop_web')).map((one) => placed(bed, one)));
    expect(await fetchFrom(bed, web[0]!, web[1]!.address)).toBe(web[0]!.address);
    expect(await fetchFrom(bed, web[1]!, web[0]!.address)).toBe(web[1]!.address);
    const [before, sinceMs] = [await containersOf(bed), Date.now()];
    ok(await inside(second, 'docker restart shoal'));
    await untilBothAlive();
    await untilBothRun();
    expect(await containersOf(bed)).toEqual(before);
    const since = await happenings(second, sinceMs);
    expect(since.map(({ what, task }) => what + task)).toEqual(['die', 'start']);
    await expectMeshSocket(second);
    const tasks = (await api(first).call('GET /tasks', {})).data;
    expect(new Set(tasks.map(({ service }) => service))).toEqual(new Set(['shop_web']));
  }

  /** Upgrades to a damaged package, and to one of the very same build whose agent does not start. */
  async function keepsTheOldVersionWhereTheNewOneFails(): Promise<void> {
    const since = Date.now();
    const agent = await agentAt(first);
    const half = join(dir, 'half.tgz');
    writeFileSync(half, readFileSync(pack).subarray(0, 10_000_000));
    for (const faulty of [half, await variant(pack, spare, BUILD, true)])
      expect(await install(faulty, '--start')).toMatchObject({ code: 1 });
    expect(await agentAt(first)).toEqual(agent);
    expect(await programs()).toEqual([`${VERSION}-${BUILD}`, 'current']);
    expect(await happenings(first, since)).toEqual([]);
  }

  async function upgradesByTheSameLine(): Promise<void> {
    const since = Date.now();
    ok(await install(await variant(pack, spare, NEWER), '--start'));
    expect((await agentAt(first)).build).toBe(NEWER);
    await untilBothAlive();
    await expect.poll(hostsAtFirst).toMatchObject([{ build: NEWER }, { build: BUILD }]);
    expect(await programs()).toEqual([`${VERSION}-${NEWER}`, 'current']);
    await expectLabel();
    expect(await happenings(first, since), 'no container is touched').toEqual([]);
    await expectMeshSocket(first);
  }

  async function expectMeshSocket({ index }: Host): Promise<void> {
    const web = (await running(bed, 'shop_web')).find(({ host }) => host === index);
    await expect.poll(() => dockerIn(bed, web!, '/docker.sock', ...PLATFORM)).toBe('shoal');
  }

  /** Uninstalls shoal with its tasks until nothing is left, and once more after that. */
  async function isTakenAway(): Promise<void> {
    const resolver = ok(await inside(first, 'cat /etc/resolv.conf'));
    ok(await inside(first, 'shoal dns setup'));
    const there = (await running(bed, 'shop_web')).find(({ host }) => host === second.index);
    expect(ok(await inside(first, 'getent ahostsv4 web.shop.shoal.internal'))).toContain(
      (await placed(bed, there!)).address,
    );
    expect((await inside(first, 'shoal uninstall </dev/null')).code).toBe(1);
    ok(await inside(first, 'shoal uninstall --yes'));
    expect(ok(await inside(first, `find ${OWN.join(' ')} /run/shoal -mindepth 1 2>/dev/null || true`))).toBe(
      '',
    );
    expect(ok(await inside(first, 'cat /etc/resolv.conf'))).toBe(resolver);
    expect(ok(await inside(first, 'cat ~/.bashrc'))).toBe('');
    expect(await traces(bed, first.index)).toEqual([]);
    expect((await running(bed, 'shop_web')).map(({ host }) => host)).toEqual([second.index]);
    ok(await inside(first, LINE.replace('"$@"', '--uninstall'), [pack]));
    const hosts = ok(await inside(second, 'docker exec shoal shoal hosts --json'));
    expect(JSON.parse(hosts).data.find(({ name }: { name: string }) => name === first.name).state).toBe(
      'left',
    );
  }

  it.skipIf(!release.ok)('upgrades 0.8 and goes back to it, and touches no container', async () => {
    ok(await install(packageOf(), '--init', '--start', '--', '--label', 'disk=ssd'));
    ok(await inside(first, 'shoal deploy -f - shop', [], WEB));
    const [old, before, since] = [await agentAt(first), await containersOf(bed), Date.now()];
    const expectRunning = async (agent: typeof old): Promise<void> => {
      expect(await agentAt(first)).toEqual(agent);
      expect(await programs()).toEqual([`${agent.version}-${agent.build}`, 'current']);
      await expectLabel();
      const tasks = async () => (await api(first).call('GET /tasks', {})).data;
      await expect.poll(tasks).toMatchObject([{ service: 'shop_web', state: 'running' }]);
      await expectMeshSocket(first);
    };
    expect(old).toMatchObject({ version: '0.8.0' });

    const broken = await variant(pack, spare, NEWER, true);
    expect(await install(broken, '--start', '--', '--flag-of-a-later-version')).toMatchObject({ code: 1 });
    await expectRunning(old);

    // Without --start no new agent runs yet, so the old program stays although its agent has ended.
    ok(await inside(first, `${LOAD_INSTALLER}; stop_agent`, [pack]));
    ok(await install(broken));
    expect(await install(broken, '--start')).toMatchObject({ code: 1 });
    await expectRunning(old);

    for (const wayBack of ['sh /opt/shoal/current/cli/install/install.sh "$@"', LINE]) {
      ok(await install(pack, '--start'));
      await expectRunning({ ...old, version: VERSION, build: BUILD });
      ok(await inside(first, wayBack, [packageOf(), '--start']));
      await expectRunning(old);
    }
    expect(await containersOf(bed)).toEqual(before);
    expect(await happenings(first, since)).toEqual([]);
  });

  it('advises only --start without systemd, which also replaces an agent that lacks the invite', async () => {
    const flags = [pack, '--invite-file', '/run/invite'];
    expect(ok(await install(...flags))).toMatch(/no systemd: run this again with --start/);
    ok(await inside(first, 'setsid shoal agent >/dev/null 2>&1 </dev/null &'));
    const status = () => inside(first, 'shoal status 2>&1').then(({ stdout }) => stdout);
    await expect.poll(status, { interval: 1_000 }).toContain('shoal init');
    ok(await install(...flags, '--start'));
    await expect.poll(status, { interval: 1_000 }).toContain('/run/invite');
  });

  it('gives the agent to systemd if that runs, which then starts and stops it', async () => {
    ok(await inside(first, FAKE_SYSTEMD));
    ok(await install(pack, '--init', '--', '--label', 'disk=ssd'));
    expect((await agentAt(first)).version).toBe(VERSION);
    const calls = async (): Promise<string[]> => ok(await inside(first, 'cat /run/calls')).split('\n');
    expect(await calls()).toEqual([
      'daemon-reload',
      '--quiet enable shoal.service',
      '--quiet --no-block enable --now shoal-shutdown.service',
      'restart shoal.service',
    ]);
    expect(ok(await inside(first, `cat ${UNIT}`))).toContain('KillMode=process');
    ok(await inside(first, `${LOAD_INSTALLER}; has_systemd() { false; }; stop_agent`, [pack]));
    expect((await inside(first, 'shoal ps')).stderr).toContain('systemctl status shoal');
    ok(await inside(first, 'shoal uninstall --yes'));
    expect((await calls()).slice(4)).toEqual([
      'stop shoal.service',
      '--quiet disable --now shoal-shutdown.service',
      '--quiet disable shoal.service',
      'daemon-reload',
    ]);
    expect((await inside(first, `ls ${UNIT}`)).code).not.toBe(0);
  });

  it('can be installed by npm too, offline and without scripts, and its agent runs', {
    timeout: PACK_MS,
  }, async () => {
    const global = join(dir, 'global');
    const flags = ['--global', '--prefix', global, '--offline', '--ignore-scripts', '--omit=dev'];
    ok(await npm(dir, 'install', ...flags, pack));
    ok(await inside(first, 'nohup "$1/bin/shoal" agent >/dev/null 2>&1 </dev/null &', [global]));
    await until('its agent answers', HEAL_MS, () => agentAt(first).catch(() => null));
    ok(await inside(first, '"$1/bin/shoal" init', [global]));
    ok(await inside(first, '"$1/bin/shoal" deploy -f - shop', [global], WEB));
    await until('web runs', HEAL_MS, async () =>
      (await running(bed, 'shop_web')).some(({ host }) => host === first.index),
    );
  });

  it.skipIf(!existsSync(join(REPO, '.git')))(
    'can be made by npm from a clone',
    { timeout: 2 * PACK_MS },
    async () => {
      const [clone, project] = [join(dir, 'clone'), join(dir, 'project')];
      await must(['git', 'clone', '--quiet', REPO, clone]);
      await must(['mkdir', project]);
      ok(await npm(project, 'install', '--prefix', project, `git+file://${clone}`));
      const version = ok(await inside(first, '"$1/node_modules/.bin/shoal" version --json', [project]));
      expect(JSON.parse(version).data).toMatchObject({ version: VERSION, build: buildOf(clone) });
      expect(ok(await inside(first, '"$1/node_modules/.bin/shoal" agent --help', [project]))).toContain(
        '--data-dir',
      );
    },
  );
});

const npm = (folder: string, ...args: string[]): Promise<Result> =>
  run(['env', '-C', folder, 'npm', ...args], {
    env: npmEnv(),
    timeoutMs: PACK_MS,
  });
