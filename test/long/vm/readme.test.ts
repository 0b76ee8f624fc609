// The README's path on two virtual machines, and what then happens to any server. Each test goes on where the last has ended.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { quote } from '../../../cli/provision/shell.ts';
import { REPO } from '../../hosts/agent.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import { ok, type Result } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { type Authority, PUBLIC_TOOLS, startAuthority } from '../../hosts/public/authority.ts';
import { type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { must, until } from '../../hosts/run.ts';
import { setUp } from '../../hosts/setup.ts';
import { type Machines, raiseMachines, SLOW_MS, setUpMachines, USER } from '../../hosts/vm/machines.ts';
import { postgresOn } from '../data/postgres.ts';
import { npmEnv, packageOf, prepareRelease } from '../upgrade/released.ts';
import { databaseAt, MEMORY_BYTES, pageAt, SECRET, SHOP_APPS, writeShop } from './shop.ts';

let ready = await setUpMachines(console.warn);
if (ready.ok) ready = await setUp(console.warn, PUBLIC_TOOLS);
if (ready.ok) ready = await prepareRelease('0.3.0');
if (!ready.ok) console.warn(`left out: virtual machines, because ${ready.why}`);

const textOf = (file: string): string => readFileSync(join(REPO, file), 'utf8');
const { version: VERSION } = JSON.parse(textOf('package.json'));
const README =
  /^## Run it on real hosts$.*?^```sh\n(.*?)\n```/ms.exec(textOf('README.md'))?.[1]?.split('\n') ?? [];
/** The third host is added like the second, and two cores bear no third machine. */
const [SET_UP = '', ADD_FIRST = '', ADD_SECOND = '', , DEPLOY = '', EXPOSE = ''] = README;
const DOMAIN = 'shop.example.com';
const OUTLASTED = /shoal keeps trying|does not answer: run this again|did not answer GET /;

/** Lists what an installation leaves on a host: files, units, processes, containers, devices, routes and rules. */
const TRACES = `ls -d /opt/shoal /var/lib/shoal /run/shoal /etc/default/shoal /usr/local/bin/shoal 2>/dev/null
{ systemctl list-unit-files; ps --deselect --ppid 2 -o args; docker ps --all; docker network ls; ip link; ip rule; nft list ruleset
  cat ~/.bashrc; } 2>/dev/null | grep 'shoa[l]' | grep -v 'ls -d'
ip route show table all proto 250`;

describe.skipIf(!ready.ok)('two new servers and a laptop', () => {
  let bed: Machines;
  let dns: PublicDns;
  let authority: Authority;
  /** that of the laptop's shell after the README's first line */
  let PATH: string;
  let hasFailed = false;
  /** all lines that commands have written to standard error */
  const told: string[] = [];

  const login = (index: number): string => `${USER}@${bed.host(index).address}`;
  /** Types a line on the laptop, with the machines' logins in place of the README's. */
  async function typed(line: string): Promise<Result> {
    const ours = line.replace('ubuntu@203.0.113.7', login(1)).replace('ubuntu@203.0.113.8', login(2));
    if (/@(?!10\.77\.)/.test(ours)) throw new Error(`this line names a host that is no test host: ${ours}`);
    const since = performance.now();
    const result = await bed.type(`PATH=${quote(PATH)}; ${ours}`);
    const seconds = Math.round((performance.now() - since) / 1000);
    console.info(`$ ${ours}\n${result.stderr}${result.stdout}(${seconds} s)`);
    told.push(...result.stderr.split('\n'));
    return result;
  }
  /** An emulated machine may outlast a command's wait. Types the line again until it ends for another reason. */
  async function done(line: string): Promise<string> {
    const last = await until(line, SLOW_MS, async () => {
      const result = await typed(line);
      return OUTLASTED.test(result.stderr) ? undefined : result;
    });
    return ok(last, line);
  }
  const inside = async (index: number, script: string): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-c', script]), script);
  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: SLOW_MS, interval: 5_000 });

  /** Waits until each host's ports lead to its own task of the site, and to the database on h1. */
  const untilServed = (hosts = bed.hosts()) =>
    poll(async () => {
      const tasks = await running(bed, 'shop_web');
      const answers = await Promise.all(
        hosts.map(async (host) => [await pageAt(host), await databaseAt(host)]),
      );
      expect(answers).toEqual(tasks.map(({ id }) => [id.slice(0, 12), 'answers']));
    }).toBeUndefined();

  async function untilHttps(): Promise<void> {
    for (const { address } of bed.hosts()) {
      const ask = () => visit(address, `https://${DOMAIN}/secret`, { ca: authority.root });
      await poll(async () => (await ask()).text).toBe(SECRET);
    }
  }

  const untilSound = () =>
    poll(() => typed('shoal doctor')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/h1 <-> h2 +encrypted +kernel, kernel/),
    });

  beforeAll(async () => {
    bed = await raiseMachines(`vm-${process.pid}`, 2);
    dns = await startPublicDns(bed);
    dns.records.set(DOMAIN, bed.host(1).address);
    authority = await startAuthority(bed);
  });

  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'an earlier step has failed');
    onTestFailed(() => {
      hasFailed = true;
    });
  });

  afterAll(async () => {
    authority?.close();
    dns?.close();
    for (const { on, host } of bed?.status() ?? [])
      if (on && hasFailed) writeFileSync(host.logFile, (await bed.exec(host.index, ['journalctl'])).stdout);
    await bed?.down();
  });

  it('have systemd, cgroup v2 and AppArmor, and no Docker', async () => {
    const script = `. /etc/os-release; echo $ID $VERSION_ID; cat /proc/1/comm /sys/module/apparmor/parameters/enabled
      stat -fc %T /sys/fs/cgroup; ! command -v dockerd`;
    for (const { index } of bed.hosts())
      expect((await inside(index, script)).split('\n')).toEqual(['debian 13', 'systemd', 'Y', 'cgroup2fs']);
  });

  it("get the command by the README's first line, in a new clone", async () => {
    expect(README).toHaveLength(6);
    const clone = join(bed.laptop.dir, 'shoal');
    const copy = 'mkdir "$1"; tar -c -C "$0" --exclude node_modules --exclude .build . | tar -x -C "$1"';
    await must(['sh', '-ec', copy, REPO, clone]);
    const outside = (process.env.PATH ?? '').split(':').filter((folder) => !folder.startsWith(REPO));
    const env = { ...npmEnv(), PATH: [join(bed.laptop.dir, 'bin'), ...outside].join(':') };
    const said = await must(['bash', '-ec', `cd ${clone}\n${SET_UP}\necho "$PATH"`], {
      env,
      timeoutMs: SLOW_MS,
    });
    PATH = said.split('\n').at(-1) ?? '';
    expect(await done('command -v shoal')).toBe(join(clone, 'cli/shoal'));
  });

  it.each([
    { index: 1, line: ADD_FIRST, says: /^h1 is (the first host|a member) of the mesh/ },
    {
      index: 2,
      line: ADD_SECOND,
      says: /^h2 (has joined|is a member) .*\nthe paths to and from 1 other host are ok/,
    },
  ])('give h$index Docker, and an agent that systemd runs', async ({ index, line, says }) => {
    expect(await done(line)).toMatch(says);
    expect(await inside(index, 'systemctl is-enabled shoal; systemctl is-active shoal')).toBe(
      'enabled\nactive',
    );
  });

  it('serve a stack on both hosts, with its secret', async () => {
    // The machines reach no registry.
    await loadApps(
      SHOP_APPS,
      bed.hosts().map(({ dockerSocket }) => dockerSocket),
    );
    writeShop(bed.laptop.dir);
    await done(DEPLOY);
    await untilServed();
    for (const host of bed.hosts()) expect(await pageAt(host, '/secret')).toBe(SECRET);
  });

  it('run its PostgreSQL under AppArmor and a memory limit', async () => {
    const confinement = 'cat /sys/fs/cgroup/memory.max /proc/self/attr/current';
    expect(await done(`shoal exec shop_db sh -c 'getent hosts web && ${confinement}'`)).toMatch(
      new RegExp(`^([\\d.]+ +web\\n)+${MEMORY_BYTES}\\ndocker-default \\(enforce\\)$`),
    );
    await poll(() => done('shoal top')).toMatch(/^shop_db\S* .* [1-9][\d.]* MiB/m);
  });

  it('serve it by HTTPS', async () => {
    // Only the test needs this command, since it can reach neither Let's Encrypt nor Caddy's registry.
    await prepareCaddyImage(bed);
    await done(`shoal domains set --image ${CADDY_IMAGE} ${authority.flags.join(' ')}`);
    await done(EXPOSE);
    await untilHttps();
  });

  it("encrypt their network with the kernel's WireGuard", async () => {
    const install = /`(apt install .*wireguard-tools)`/.exec(textOf('docs/guides/encryption.md'))?.[1];
    await Promise.all(bed.hosts().map(({ index }) => inside(index, `${install} --yes`)));
    expect(await done('shoal network encrypt on --timeout 20m')).toContain('all 2 hosts is encrypted');
    await untilSound();
    const received = async () => Number((await inside(1, 'wg show shoalwg transfer')).split('\t')[1]);
    const before = await received();
    await untilServed();
    expect(await received()).toBeGreaterThan(before);
    expect(await inside(1, 'ip -details link show shoalwg')).toMatch(/^ +wireguard /m);
  });

  it('come through a reboot without a command', async () => {
    await bed.reboot(2);
    await untilServed();
    await untilHttps();
    await untilSound();
  });

  it('lose no acknowledged row or command when the power of both is cut', async () => {
    // Otherwise the kernel would write everything back by itself within 30 s, which hides a missing sync.
    const lazy = 'sync; sysctl vm.dirty_writeback_centisecs=0 vm.dirty_expire_centisecs=360000';
    const db = postgresOn(bed, 'shop');
    await db.prepare();
    const load = db.load({ rate: 1 });
    try {
      for (const { index } of bed.hosts()) await inside(index, lazy);
      await load.more(20);
      await done('echo kept | shoal config set last-word -');
      await inside(1, 'echo lost >~/unsynced');
      await load.more(5);
      await Promise.all([bed.kill(1), bed.kill(2)]);
    } finally {
      await load.stop();
    }
    await Promise.all([bed.raise(1), bed.raise(2)]);
    expect(await inside(1, 'cat ~/unsynced || true')).toBe('');
    await untilServed();
    await untilHttps();
    await poll(() => db.check(load.rows)).toBeUndefined();
    expect(await done('shoal config ls')).toContain('last-word');
    await untilSound();
  });

  it('keep nothing of shoal after `shoal uninstall`', async () => {
    expect(await inside(2, TRACES)).toMatch(/^\/opt\/shoal$.*shoalwg/ms);
    expect(await done(`ssh ${login(2)} sudo shoal uninstall --yes`)).toContain('nothing of shoal is left');
    expect(await inside(2, TRACES)).toBe('');
    await untilServed([bed.host(1)]);
  });

  it('take a host of 0.3.0, and upgrade it without replacing a container', async () => {
    expect(await done(`shoal host add ${login(2)} --package ${packageOf('0.3.0')}`)).toContain(
      'with shoal 0.3.0 (8504f90f)',
    );
    await untilServed();
    await untilHttps();
    const containers = () =>
      Promise.all([1, 2].map((index) => inside(index, 'docker ps --quiet --no-trunc')));
    const before = await containers();
    expect(await done('shoal host upgrade --all --timeout 20m')).toContain(`h2 is back with ${VERSION}`);
    expect(await containers()).toEqual(before);
    expect(await inside(2, 'ls /opt/shoal')).toMatch(new RegExp(`^${VERSION}\\S+\\ncurrent$`));
    await untilServed();
    await untilSound();
  });

  it.for([
    ['a firewall', 'firewall of this host'],
    ['a dead agent', 'does not answer: run this again'],
    ['a hanging agent', 'did not answer GET '],
  ])('have never taken their slowness for %s', async ([, words = ''], { skip }) => {
    const logs = await Promise.all(bed.hosts().map(({ index }) => inside(index, 'journalctl --unit shoal')));
    const wrong = [...told, ...logs.join('\n').split('\n')].filter((line) => line.includes(words));
    // The probes of shoal have fixed limits. `it.fails` would itself fail on machines that are fast enough for them.
    skip(wrong.length > 0, `expected failure on slow hosts: ${wrong[0]?.slice(0, 200)}`);
    expect(wrong).toEqual([]);
  });
});
