// `shoal host add` and `shoal host upgrade` from a laptop, by a real sshd and sudo. Each test goes on where
// the last has ended.
import { once } from 'node:events';
import { createReadStream, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { NODE } from '../../../cli/install/archive.ts';
import { makePackage, programOf } from '../../../cli/install/make.ts';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, ok, prepareImages, type Result, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { containersOf } from '../../hosts/containers.ts';
import type { Laptop } from '../../hosts/laptop.ts';
import { type Authority, startAuthority } from '../../hosts/public/authority.ts';
import { type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { must, PLAIN_ENV, type RunOptions, run } from '../../hosts/run.ts';
import { PACK_MS } from './released.ts';
import { makeLaptop, makeServer, PASSWORD, withoutSshd } from './ssh-hosts.ts';

const NEWER = 'abcdef01';
const WITH_PASSWORD = { input: `${PASSWORD}\n` };
const SHOP = {
  'compose.yml': 'services: { web: { build: ., deploy: { mode: global } } }',
  Dockerfile: `FROM ${WEB_IMAGE}\nCOPY page /www/index.html\n`,
  page: 'open',
};

/**
 * Hides Docker, and plays the two programs that bring it back. Another apt has the lock at the first call.
 */
const WITHOUT_DOCKER = `set -e
dockerd=$(command -v dockerd)
mount --bind /dev/null $dockerd
mv /run/docker.sock /run/hidden.sock
locked='[ -e /run/waited ] || { touch /run/waited; echo E: Could not get lock /var/lib/apt/lists/lock >&2; exit 100; }'
printf '#!/bin/sh\\n%s\\ncase "$*" in *install*docker.io*) umount %s ;; esac\\n' "$locked" $dockerd >/usr/local/bin/fake-apt
printf '#!/bin/sh\\nmv /run/hidden.sock /run/docker.sock\\n' >/usr/local/bin/fake-service
chmod +x /usr/local/bin/fake-*
mount --bind /usr/local/bin/fake-apt /usr/bin/apt-get
mount --bind /usr/local/bin/fake-service /usr/sbin/service`;

/**
 * The newer agent ends at its start where /run/broken exists. With /run/flaky it ends once the installer is
 * content.
 */
const FAULTS = `{ const has = require('node:fs').existsSync;
  if (has('/run/broken') && !process.argv.includes('--help')) process.exit(1);
  setInterval(() => has('/run/flaky') && !has('/opt/shoal/.previous') && process.exit(1), 500).unref(); }\n`;

/** Lists the agent's process, and each file that an installation writes with its time. */
const STATE = `pgrep -f 'agent/mai[n].js'; find /opt/shoal/ -maxdepth 1 -printf '%p %T@\\n'
stat -c '%n %y' /etc/default/shoal /etc/group /usr/local/bin/shoal; ls /var/tmp | grep '^shoal[.]' || true`;

describe.skipIf(!ready.ok || withoutSshd !== undefined)('three bare hosts and a laptop', () => {
  let bed: Bed;
  let laptop: Laptop;
  let dns: PublicDns;
  let authority: Authority;
  /** an installation of a newer build on the laptop */
  let newer: string;

  const at = (user: string, index: number): string => `${user}@${bed.host(index).address}`;
  const typed = async (argv: string[], options: RunOptions = {}): Promise<Result> => {
    const result = await run(argv, {
      timeoutMs: PACK_MS,
      ...options,
      env: { ...laptop.env, ...options.env },
    });
    console.info(`$ ${argv.join(' ')}\n${result.stderr}${result.stdout}`);
    return result;
  };
  const shoal = (args: string[], options?: RunOptions) => typed([join(REPO, 'cli/shoal'), ...args], options);
  const inside = async (index: number, script: string): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-c', script], { env: { ...PLAIN_ENV, SHOAL_SOCKET: '' } }));
  const dataOf = (result: Result) => JSON.parse(ok(result)).data;
  const isNewer = async (index: number): Promise<boolean> => {
    // `shoal version` waits only a second for the agent, which may have just started.
    const agentOf = async () => JSON.parse(await inside(index, 'shoal version --json')).data.agent;
    const agent = await vi.waitUntil(agentOf, { timeout: 60_000, interval: 1_000 });
    return agent.build === NEWER;
  };
  const areNewer = (): Promise<boolean[]> => Promise.all([1, 2, 3].map(isNewer));
  /** A failure whose last line has this name, flag or command. */
  const failure = (name: string) => ({ code: 1, stderr: expect.stringMatching(`${name}.*\n$`) });
  const additions = (): [string[], RunOptions?][] => [
    [['host', 'add', at('ubuntu', 1)]],
    [['host', 'add', at('admin', 2), '--sudo-password-stdin'], WITH_PASSWORD],
    [['host', 'add', at('ubuntu', 3), '--install-packages', '--name', 'third', '--label', 'disk=ssd']],
  ];

  beforeAll(async () => {
    bed = await raiseBed({ name: `e2e-add-${process.pid}`, hosts: 3 });
    await prepareImages(bed);
    laptop = await makeLaptop(join(bed.host(1).dir, '../laptop'));
    await prepareCaddyImage(bed);
    await Promise.all(bed.hosts().map((host) => makeServer(bed, host, laptop)));
    dns = await startPublicDns(bed);
    dns.records.set('shop.test', bed.host(2).address);
    authority = await startAuthority(bed);
    await inside(3, WITHOUT_DOCKER);
  });

  afterAll(async () => {
    authority?.close();
    dns?.close();
    await bed?.down();
  });

  it('name what is missing with its fix, and nothing is installed', async () => {
    expect(await shoal(['host', 'add', at('ubuntu', 3)])).toMatchObject(failure('--install-packages'));
    expect(await shoal(['host', 'add', at('admin', 2)])).toMatchObject(failure('--sudo-password-stdin'));
    expect(
      await shoal(['host', 'add', at('admin', 2), '--sudo-password-stdin'], { input: 'no\n' }),
    ).toMatchObject(failure('sudo'));
    for (const index of [2, 3]) expect(await inside(index, 'ls /opt')).toBe('');
  });

  it("name Docker's missing chains before anything is installed", async () => {
    await inside(1, 'for table in filter nat; do iptables -t $table -F; iptables -t $table -X; done');
    expect(await shoal(['host', 'add', at('ubuntu', 1), '--encrypt'])).toMatchObject(
      failure('systemctl restart docker'),
    );
    expect(await inside(1, 'ls /opt')).toBe('');
    await bed.stopEngine(1);
    await bed.startEngine(1);
  });

  it('become a mesh with a site on HTTPS by five commands', async () => {
    for (const [args, options] of additions()) ok(await shoal(args, options));
    // Only the test needs this command, since it can reach neither Let's Encrypt nor Caddy's registry.
    ok(await shoal(['domains', 'set', '--image', CADDY_IMAGE, ...authority.flags]));
    const folder = join(laptop.dir, 'shop');
    mkdirSync(folder);
    for (const [name, text] of Object.entries(SHOP)) writeFileSync(join(folder, name), text);
    // The laptop's Docker, which builds the app, is played by a host's.
    const env = { DOCKER_HOST: `unix://${bed.host(1).dockerSocket}` };
    ok(await shoal(['deploy', '-f', join(folder, 'compose.yml'), '--timeout', '5m', 'shop'], { env }));
    ok(await shoal(['expose', 'shop_web', 'shop.test', '--timeout', '3m']));

    for (const { address } of bed.hosts()) {
      const page = async () => (await visit(address, 'https://shop.test/', { ca: authority.root })).text;
      await expect.poll(page, { interval: 200 }).toBe(SHOP.page);
    }
    const hosts: HostInfo[] = dataOf(await shoal(['-H', `ssh://${at('admin', 2)}`, 'hosts', '--json']));
    expect(hosts.find(({ name }) => name === 'third')).toMatchObject({
      state: 'alive',
      labels: { disk: 'ssd' },
    });
    const lines = laptop.sshLines() + (await inside(2, 'cat /run/sudo.log'));
    expect(lines).toContain('shoal join -');
    expect(lines).not.toMatch(/shoal1:|only a/);
  });

  it('change nothing when they are added again', async () => {
    const state = () => Promise.all([1, 2, 3].map((index) => inside(index, STATE)));
    const before = await state();
    for (const [args, options] of additions())
      expect(dataOf(await shoal([...args, '--json'], options))).toMatchObject({ changes: [], faults: [] });
    expect(await state()).toEqual(before);
  });

  it('take further flags, and keep the former ones if the agent refuses them', async () => {
    const add = (...flags: string[]) => shoal(['host', 'add', at('ubuntu', 3), ...flags]);
    ok(await add('--label', 'zone=a'));
    expect(await add('--', '--rebalance', 'maybe')).toMatchObject(failure('--rebalance maybe'));
    expect(await add('--name', 'h1')).toMatchObject(failure('--name'));
    expect(await inside(3, 'cat /etc/default/shoal')).toContain(
      '"--name third --label disk=ssd --label zone=a"',
    );
  });

  it('get a damaged program again', async () => {
    await inside(
      3,
      `kill $(pgrep -f 'agent/mai[n].js'); sleep 3; truncate -s 0 /opt/shoal/current/agent/mai[n].js`,
    );
    ok(await shoal(['host', 'add', at('ubuntu', 3)]));
    await inside(3, 'test -s /opt/shoal/current/agent/mai[n].js && shoal hosts');
  });

  it('are upgraded from a URL up to the first host whose agent does not start', async () => {
    newer = await programOf(REPO, laptop.dir);
    const edit = (file: string, change: (text: string) => string): void =>
      writeFileSync(join(newer, file), change(readFileSync(join(newer, file), 'utf8')));
    edit('package.json', (text) => JSON.stringify({ ...JSON.parse(text), build: NEWER }, null, 2));
    edit('agent/main.js', (text) => FAULTS + text);
    const file = await makePackage(newer, process.arch === 'x64' ? 'x64' : 'arm64', laptop.dir);
    const server = createServer((_, response) => createReadStream(file).pipe(response));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const url = `http://127.0.0.1:${Object(server.address()).port}/shoal.tgz`;
    const before = await containersOf(bed);

    await inside(3, 'touch /run/broken');
    const args = ['host', 'upgrade', '--all', '--package', url, '--sudo-password-stdin'];
    expect(await shoal(args, WITH_PASSWORD)).toMatchObject(failure('third'));
    expect(await areNewer()).toEqual([false, true, false]);
    expect(await containersOf(bed)).toEqual(before);
  });

  it('are upgraded from an installation up to the first host whose agent does not stay', async () => {
    await inside(3, 'mv /run/broken /run/flaky');
    const args = [
      join(newer, 'cli/shoal'),
      'host',
      'upgrade',
      '--all',
      '--timeout',
      '8',
      '--sudo-password-stdin',
    ];
    expect(await typed(args, WITH_PASSWORD)).toMatchObject(failure('third'));
    await inside(3, 'rm /run/flaky');
    ok(await shoal(['host', 'add', at('ubuntu', 3)]));
    expect(await areNewer()).toEqual([false, true, true]);
  });

  it("are upgraded with a member's program where the laptop cannot make the package", async () => {
    rmSync(join(newer, NODE));
    rmSync(join(laptop.dir, '.cache/shoal'), { recursive: true, force: true });
    symlinkSync(process.execPath, join(laptop.dir, 'bin/node'));
    writeFileSync(join(laptop.dir, 'bin/npm'), '#!/bin/sh\necho offline >&2; exit 1\n', { mode: 0o755 });
    const args = [join(newer, 'cli/shoal'), 'host', 'upgrade', '--all', '--sudo-password-stdin'];
    ok(await typed(args, WITH_PASSWORD));
    expect(await areNewer()).toEqual([true, true, true]);
    const again = dataOf(await typed([...args, '--json'], WITH_PASSWORD));
    expect(again).toMatchObject(Array(3).fill({ changed: false }));
  });

  it('tell a host behind NAT the address that ssh has used', async () => {
    const { address } = bed.host(3);
    const outer = address.replace(/\d+$/, '203');
    // The route ends with the bed's bridge.
    await must(['ip', 'route', 'add', outer, 'via', address]);
    await inside(3, `iptables -t nat -I PREROUTING -d ${outer} -j DNAT --to ${address}; shoal leave --force`);
    const added = await typed([
      join(newer, 'cli/shoal'),
      'host',
      'add',
      `ubuntu@${outer}`,
      '--name',
      'behind',
      '--json',
    ]);
    expect(dataOf(added)).toMatchObject({ host: 'behind', changes: expect.arrayContaining(['joined']) });
    expect(laptop.sshLines()).toContain(`--public-address ${outer}`);
  });
});
