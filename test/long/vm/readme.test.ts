// The README's path on two virtual machines, and what then happens to any server. Each test goes on where the
// last has ended.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { quote } from '../../../cli/setup/provision/shell.ts';
import type { EventInfo } from '../../../protocol/base/contract/api.ts';
import type { UsageInfo } from '../../../protocol/base/contract/usage.ts';
import { REPO } from '../../hosts/agent.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import { ok, type Result } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { type Authority, PUBLIC_TOOLS, startAuthority } from '../../hosts/public/authority.ts';
import { type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { must } from '../../hosts/run.ts';
import { setUp } from '../../hosts/setup.ts';
import { type Machines, raiseMachines, SLOW_MS, setUpMachines, USER } from '../../hosts/vm/machines.ts';
import { postgresOn } from '../data/postgres.ts';
import { npmEnv, packageOf, prepareRelease } from '../upgrade/released.ts';
import { typePatiently } from './patience.ts';
import { databaseAt, MEMORY_BYTES, pageAt, SECRET, SHOP_APPS, writeShop } from './shop.ts';
import { HOG, LAZY_DISK, NO_RECOMMENDS, NO_THRASHING, wgProfile } from './troubles.ts';
import { WRONG_DIAGNOSES } from './wrong-diagnoses.ts';

let ready = await setUpMachines(console.warn);
if (ready.ok) ready = await setUp(console.warn, PUBLIC_TOOLS);
if (ready.ok) ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: virtual machines, because ${ready.why}`);

const textOf = (file: string): string => readFileSync(join(REPO, file), 'utf8');
const { version: VERSION } = JSON.parse(textOf('package.json'));
/** Returns the README's first command that begins so, without its prompt. */
const commandOf = (start: string): string =>
  new RegExp(`^(?:\\$ )?(${start}.*)$`, 'm').exec(textOf('README.md'))?.[1] ?? '';
const SET_UP = commandOf('npm ci');
const ADD_FIRST = commandOf('shoal host add ubuntu@203.0.113.7');
const ADD_SECOND = commandOf('shoal host add ubuntu@203.0.113.8');
const DEPLOY = commandOf('shoal deploy -f');
const EXPOSE = commandOf('shoal domain add');
const DOMAIN = 'shop.example.com';

const OWN_KEYS = String.raw`printf 'Match User shoal\nAuthorizedKeysFile .ssh/authorized_keys\n' >>/etc/ssh/sshd_config; systemctl reload ssh; sync`;

/**
 * Lists what an installation leaves on a host: files, units, processes, containers, devices, routes and
 * rules.
 */
const TRACES = `ls -d /opt/shoal /var/lib/shoal* /run/shoal /etc/default/shoal /usr/local/bin/shoal 2>/dev/null
{ systemctl list-unit-files; ps --deselect --ppid 2 -o args; docker ps --all; docker network ls; ip link; ip rule; nft list ruleset
  cat ~/.bashrc /etc/passwd /etc/group; } 2>/dev/null | grep 'shoa[l]' | grep -v 'ls -d'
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
  const done = (line: string): Promise<string> => typePatiently(typed, line);
  const dataOf = async (line: string) => JSON.parse(await done(line)).data;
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

  const asDeployer = (index: number, line: string): string =>
    `shoal -H ssh://shoal@${bed.host(index).address} ${line}`;

  const untilSound = () =>
    poll(() => dataOf('shoal doctor')).toMatchObject({
      hosts: Array(2).fill({ wireGuard: 'kernel' }),
      pairs: expect.arrayContaining([expect.objectContaining({ encryption: 'encrypted' })]),
    });

  /** Returns the cause of the last start of a host's agent. */
  async function lastStart(index: number): Promise<string | undefined> {
    const lines = (await bed.shoal(index, 'events', '--since', '3h', '--json')).stdout.split('\n');
    const events = lines.filter((line) => line.includes('"agent.started"')).map((line) => JSON.parse(line));
    return events.findLast(({ host }) => host === `h${index}`)?.detail;
  }

  /**
   * Cuts the power of h2, whose kernel has written nothing by itself. Its program must be whole, and start.
   */
  async function survivesPowerCut(): Promise<void> {
    await bed.kill(2);
    await bed.raise(2);
    await inside(2, 'cd /opt/shoal/current && sha256sum --check --quiet .sums');
    await poll(() => lastStart(2)).toBe('power-cut');
  }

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
    expect([SET_UP, ADD_FIRST, ADD_SECOND, DEPLOY, EXPOSE]).not.toContain('');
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

  it('give h1 Docker, and an agent that systemd runs', async () => {
    expect(await dataOf(ADD_FIRST)).toMatchObject({ host: 'h1' });
    expect(await inside(1, 'systemctl is-enabled shoal; systemctl is-active shoal')).toBe('enabled\nactive');
  });

  it('give h2 the same although its apt leaves out recommended packages, and its power is cut then', async () => {
    await inside(2, `${NO_RECOMMENDS}; ${LAZY_DISK}`);
    expect(await dataOf(ADD_SECOND)).toMatchObject({ host: 'h2', faults: [] });
    await survivesPowerCut();
    await poll(() => typed('shoal doctor')).toMatchObject({ code: 0 });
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
    const usage = async (): Promise<UsageInfo> => dataOf('shoal top');
    const memory = async () =>
      (await usage()).tasks.find(({ service }) => service === 'shop_db')?.memoryBytes;
    await poll(memory).toBeGreaterThan(2 ** 20);
  });

  it('serve it by HTTPS', async () => {
    // Only the test needs this command, since it can reach neither Let's Encrypt nor Caddy's registry.
    await prepareCaddyImage(bed);
    await done(`shoal domain set --image ${CADDY_IMAGE} ${authority.flags.join(' ')}`);
    await done(EXPOSE);
    await untilHttps();
  });

  it("let a deployer's key reach its stack, and no shell", async () => {
    // The machines' sshd reads one file of keys for all accounts.
    await typed('shoal user add ci ~/user.pub --role deploy --stack shop');
    await poll(() => dataOf('shoal user ls')).toMatchObject({
      users: [{ hosts: [] }],
      notes: expect.arrayContaining([expect.stringContaining('AuthorizedKeysFile')]),
    });
    await Promise.all(bed.hosts().map(({ index }) => inside(index, OWN_KEYS)));
    await poll(() => dataOf('shoal user ls')).toMatchObject({ users: [{ hosts: ['h1', 'h2'] }] });
    expect(await done(asDeployer(2, 'exec shop_db echo in'))).toBe('in');
    expect(JSON.parse((await typed(asDeployer(1, 'invite --json'))).stdout).error.code).toBe('NOT_ALLOWED');
    const { code, stdout } = await typed(`ssh shoal@${bed.host(1).address} id`);
    expect([code === 0, stdout]).toEqual([false, '']);
  });

  it("encrypt their network with the kernel's WireGuard, under Ubuntu's AppArmor profile", async () => {
    const install = /`(apt install .*wireguard-tools)`/.exec(
      textOf('docs/guides/firewalls-and-encryption.md'),
    )?.[1];
    const confine = `echo ${quote(await wgProfile())} >/etc/apparmor.d/wg; apparmor_parser --replace /etc/apparmor.d/wg`;
    await Promise.all(bed.hosts().map(({ index }) => inside(index, `${confine} && ${install} --yes`)));
    expect(
      await inside(
        1,
        'touch /run/shoal/wg.conf; wg setconf none /run/shoal/wg.conf 2>&1; rm /run/shoal/wg.conf',
      ),
    ).toContain('Permission denied');
    // The agents configure WireGuard anew, now under the profile.
    await done('shoal network encrypt off --timeout 20m');
    await poll(() => dataOf('shoal network encrypt on --timeout 20m')).toMatchObject({
      traffic: 'encrypted',
    });
    await untilSound();
    const received = async () => Number((await inside(1, 'wg show shoalwg transfer')).split('\t')[1]);
    const before = await received();
    await untilServed();
    expect(await received()).toBeGreaterThan(before);
    expect(await inside(1, 'ip -details link show shoalwg')).toMatch(/^ +wireguard /m);
  });

  it('keep the agent while a container uses up the memory', async () => {
    const agent = () => inside(2, 'systemctl show --property MainPID --value shoal');
    const before = await agent();
    expect(await inside(2, `cat /proc/${before}/comm /proc/${before}/oom_score_adj`)).toBe('shoal\n-500');
    await inside(2, NO_THRASHING);
    await done(`echo ${quote(HOG)} | shoal deploy --detach -f - hog`);
    await poll(() => inside(2, 'journalctl --dmesg --grep "Killed process" --quiet || true')).toContain(
      '(dd)',
    );
    await done('shoal stack rm hog');
    await poll(() => running(bed, 'hog_workers')).toEqual([]);
    await inside(2, 'echo 0 >/sys/kernel/mm/lru_gen/min_ttl_ms');
    expect(await agent()).toBe(before);
    await untilServed();
  });

  it.each(['systemd-networkd', 'nftables', 'docker'])(
    'answer across hosts after a restart of %s',
    async (unit) => {
      const answers: string[] = [];
      let isAsking = true;
      const asking = (async () => {
        for (; isAsking; await sleep(500)) answers.push(await databaseAt(bed.host(2)));
      })();
      try {
        await inside(2, `systemctl restart ${unit}`);
        const since = answers.length;
        await poll(async () => answers.slice(since).slice(-10)).toEqual(Array(10).fill('answers'));
      } finally {
        isAsking = false;
        await asking;
      }
      console.info(
        `${unit}: ${answers.filter((one) => one !== 'answers').length} of ${answers.length} questions failed`,
      );
      await untilServed();
      if (unit !== 'nftables') await untilSound();
      else
        await poll(async () => (await typed('shoal doctor --json')).stdout).toContain(
          'systemctl restart docker',
        );
    },
  );

  it('come through a reboot of both without a command, and start each task once', async () => {
    const since = new Date().toISOString();
    await Promise.all([bed.reboot(1), bed.reboot(2)]);
    await untilServed();
    await untilHttps();
    await untilSound();
    for (const index of [1, 2]) await poll(() => lastStart(index)).toBe('reboot');
    const lines = (await done(`shoal events --since ${since}`)).split('\n');
    const events = lines.map((line): EventInfo => JSON.parse(line));
    const started = events.filter(
      ({ kind, service }) => kind === 'task.started' && service?.startsWith('shop_'),
    );
    expect(started.map(({ task }) => task).toSorted()).toEqual(['shop_db.1', 'shop_web.h1', 'shop_web.h2']);
  });

  it('lose no acknowledged row or command when the power of both is cut', async () => {
    const db = postgresOn(bed, 'shop');
    await db.prepare();
    const load = db.load({ rate: 1 });
    try {
      for (const { index } of bed.hosts()) await inside(index, LAZY_DISK);
      await poll(async () => load.rows.length).toBeGreaterThan(20);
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
    for (const index of [1, 2]) await poll(() => lastStart(index)).toBe('power-cut');
    expect(await done('shoal config ls')).toContain('last-word');
    await untilSound();
  });

  it.each(WRONG_DIAGNOSES)('have never taken their slowness for %s', async (_, words) => {
    const logs = await Promise.all(
      bed.hosts().map(({ index }) => inside(index, 'journalctl --unit shoal --output cat')),
    );
    const lines = [...told, ...logs.join('\n').split('\n')];
    expect(lines.filter((line) => line.includes(words))).toEqual([]);
  });

  it('keep nothing of shoal after `shoal uninstall`', async () => {
    expect(await inside(2, TRACES)).toMatch(/^\/opt\/shoal$.*shoalwg/ms);
    await done(`ssh ${login(2)} sudo shoal uninstall --yes`);
    expect(await inside(2, TRACES)).toBe('');
    await untilServed([bed.host(1)]);
  });

  it('take a host back to 0.8, and upgrade it without replacing a container, just before a power cut', async () => {
    await done(`shoal host add ${login(2)} --yes`);
    // The package of 0.8 has no libatomic of its own.
    await inside(2, 'apt-get install --yes libatomic1');
    const older = await dataOf(`shoal host upgrade h2 --timeout 20m --package ${packageOf()}`);
    expect(older).toMatchObject([{ host: 'h2', version: '0.8.0' }]);
    await untilServed();
    await untilHttps();
    const containers = () =>
      Promise.all([1, 2].map((index) => inside(index, 'docker ps --quiet --no-trunc')));
    const before = await containers();
    await inside(2, LAZY_DISK);
    expect(await dataOf('shoal host upgrade --all --timeout 20m')).toContainEqual(
      expect.objectContaining({ host: 'h2', version: VERSION }),
    );
    expect(await containers()).toEqual(before);
    expect(await inside(2, 'ls /opt/shoal')).toMatch(new RegExp(`^${VERSION}\\S+\\ncurrent$`));
    await poll(() => lastStart(2)).toBe('upgrade');
    await survivesPowerCut();
    await poll(async () => (await typed(asDeployer(2, 'ps'))).stdout).toContain('shop_db');
    await untilServed();
    await untilSound();
  });
});
