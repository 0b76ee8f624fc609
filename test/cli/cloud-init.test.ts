/** `shoal invite --cloud-init`, and its script on a server whose programs are stand-ins. */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { OWN_VERSION } from '../../cli/base/process/own-version.ts';
import { serveReleases } from '../releases.ts';
import { host, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

const INVITE = 'shoal1:secret';
const dir = mkdtempSync(join(tmpdir(), 'shoal-cloud-init-'));
const agent = await startFakeAgent({
  'GET /hosts': () => [host()],
  'POST /invite': () => ({ invite: INVITE }),
});
const releases = await serveReleases(dir, OWN_VERSION.version);
const server = createServer(({ url = '' }, response) =>
  response.end(readFileSync(join(dir, url.replace(/\?.*/, '')))),
);
await once(server.listen(0, '127.0.0.1'), 'listening');

/** Serves a package whose installer prints its arguments, and returns its URL. */
function servePackage(name: string, version: string, elfMachine = 62): string {
  const files = {
    'dist/package.json': JSON.stringify({ name: 'shoal', version }),
    'dist/node_modules/.bin/node.v24': '\x7fELF'.padEnd(18) + String.fromCharCode(elfMachine, 0),
    'cli/install/install.sh': `shift; echo "installer ${name} $*"`,
  };
  for (const [path, text] of Object.entries(files)) {
    const file = join(dir, 'package', path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, 'latin1');
  }
  execFileSync('tar', ['-czf', name, 'package'], { cwd: dir });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/${name}`;
}

const X64 = servePackage('x64', '0.9.0');
const ARM64 = servePackage('arm64', '0.9.0', 183);
const WORKER = ['--cloud-init', '--role', 'worker', '--uses', '5'];

const invite = (flags: string[], env = {}) => shoal(['invite', ...flags], { socket: agent.socket, env });
const invitesMade = () => agent.asked.filter(({ path }) => path === '/invite').map(({ body }) => body);

beforeEach(() => {
  agent.asked = [];
  agent.answers['GET /networks/encryption'] = () => ({ isOn: false });
});

afterAll(async () => {
  vi.unstubAllEnvs();
  server.close();
  releases.close();
  await agent.close();
  rmSync(dir, { recursive: true });
});

describe('the command', () => {
  it('needs a role, and --uses for workers, and admits one operator for at most an hour, with a warning', async () => {
    const asked = fc.record({
      role: fc.constantFrom(undefined, 'worker', 'operator', 'operator'),
      seconds: fc.constantFrom(undefined, 60, 3_600, 3_601, 86_400),
      uses: fc.constantFrom(undefined, 1, 2),
    });
    const law = fc.property(asked, async ({ role, seconds, uses }) => {
      agent.asked = [];
      const flags = ['--cloud-init', '--package', X64];
      if (role) flags.push('--role', role);
      if (seconds) flags.push('--expires', `${seconds}s`);
      if (uses) flags.push('--uses', `${uses}`);
      const { code, out, err } = await invite(flags);
      const expiresMs = seconds && seconds * 1_000;
      if (role === 'worker' && uses) expect(invitesMade()).toEqual([{ role, expiresMs, uses }]);
      else if (role !== 'operator' || uses === 2 || (seconds ?? 0) > 3_600)
        expect([code, out, invitesMade()]).toEqual([2, '', []]);
      else {
        expect(invitesMade()).toEqual([{ role, expiresMs: expiresMs ?? 3_600_000, uses: 1 }]);
        expect(err).toContain('warning: containers can often read user data');
      }
    });
    await fc.assert(law, { numRuns: 60 });
  });

  it('puts the invite only into a file for root, also with --json', async () => {
    const { out, err } = await invite([...WORKER, '--package', X64]);
    expect(out).toMatch(/^#cloud-config\n/);
    expect(parse(out).write_files[0]).toMatchObject({ permissions: '0600', content: `${INVITE}\n` });
    expect((out + err).split(INVITE)).toHaveLength(2);
    const json = await invite([...WORKER, '--package', X64, '--json']);
    expect(JSON.parse(json.out).data).toEqual({ invite: INVITE, userData: out.trimEnd() });
  });

  it("warns that YAML replaces the provider's steps, unless it prints a script", async () => {
    expect((await invite([...WORKER, '--package', X64])).err).toMatch(/^warning: .*runcmd.*add --script$/m);
    const { out, err } = await invite([...WORKER, '--package', X64, '--script']);
    expect(out).toMatch(/^#!\/bin\/sh\n/);
    expect(err).not.toContain('runcmd');
    expect((out + err).split(INVITE)).toHaveLength(2);
    const json = await invite([...WORKER, '--package', X64, '--script', '--json']);
    expect(JSON.parse(json.out).data).toEqual({ invite: INVITE, userData: out.trimEnd() });
  });

  it('warns of a package on loopback, and says that firewalls must let the new server in', async () => {
    for (const url of [X64, X64.replace('127.0.0.1', 'localhost')]) {
      const { code, err } = await invite([...WORKER, '--package', `${url}?token=password`]);
      expect(code).toBe(0);
      expect(err).toContain(`warning: a new server cannot download from ${new URL(url).hostname},`);
      expect(err).toMatch(/note: .*firewalls.*subnet/);
      expect(err).not.toContain('password');
    }
  });

  it.each([
    ['need --cloud-init', ['--package', X64]],
    ['need --cloud-init', ['--script']],
    ['add --package URL', WORKER],
    ['is not a URL', [...WORKER, '--package', 'shoal.tgz']],
    ['contains a login', [...WORKER, '--package', X64.replace('//', '//me:password@')]],
    ['not a package', [...WORKER, '--package', X64.replace('x64', 'package/dist/package.json')]],
    ['does not admit', [...WORKER, '--package', servePackage('old', '0.8.0')]],
    ['can share a mesh only', [...WORKER, '--package', servePackage('new', '0.11.0')]],
    ['write NAME or NAME:PORT', [...WORKER, '--seed', 'two words.test']],
    ['write NAME or NAME:PORT', [...WORKER, '--seed', 'mesh.test:65536']],
  ])('makes no invite, and says: %s', async (words, flags) => {
    const { code, out, err } = await invite(flags);
    expect(err).toContain(words);
    expect(err).not.toContain('password');
    expect([code > 0, out, invitesMade()]).toEqual([true, '', []]);
  });

  it('takes the addresses and checksums that the release has', async () => {
    vi.stubEnv('CURL_CA_BUNDLE', releases.caFile);
    const released = () => invite(WORKER, { SHOAL_RELEASES: releases.url });
    const name = `shoal-${OWN_VERSION.version}-linux-x64.tgz`;
    const checksumFile = join(releases.folder, `${name}.sha256`);
    writeFileSync(checksumFile, '<html>');
    expect((await released()).err).toContain('it contains no checksum');
    expect(invitesMade()).toEqual([]);

    writeFileSync(checksumFile, `${'a'.repeat(64)}  ${name}\n`);
    const { out, err } = await released();
    expect(out).toContain(
      `'${releases.url}/download/v${OWN_VERSION.version}/${name}' sha256=${'a'.repeat(64)} `,
    );
    expect(err).toMatch(/note: cannot read \S+arm64/);
  });
});

describe('the script', () => {
  const REAL = ['sh', 'seq', 'grep', 'mktemp', 'rm', 'sha256sum', 'tar', 'gzip', 'cat'];
  const ECHO = 'echo "$name $*"';
  const USUAL = {
    uname: 'echo x86_64',
    curl: `cat ${dir}/x64`,
    systemctl: ECHO,
    service: ECHO,
    sleep: '',
    modprobe: '',
    readlink: '',
    'apt-cache': '',
    ldconfig: '',
  };
  const COMPLETE = { dockerd: '', ip: '', nft: '', iptables: '' };

  /** `programs`: the text of each stand-in. The script finds no other programs than these and `REAL`. */
  async function boot(programs: Record<string, string>, flags: string[] = [], system = 'debian') {
    const { out } = await invite([...WORKER, '--package', X64, ...flags]);
    const bin = mkdtempSync(join(dir, 'bin-'));
    for (const name of REAL) symlinkSync(`/bin/${name}`, join(bin, name));
    for (const [name, text] of Object.entries({ ...USUAL, ...programs }))
      writeFileSync(join(bin, name), `#!/bin/sh\nname=${name}\n${text}\n`, { mode: 0o755 });
    const script = parse(out).write_files[1].content.replace('. /etc/os-release', `ID=${system}`);
    return spawnSync('/bin/sh', ['-c', script], { env: { PATH: bin }, encoding: 'utf8' });
  }

  it.each([
    ['debian', 'apt-get', '--install-recommends nftables iptables docker.io iproute2'],
    ['fedora', 'dnf', 'moby-engine iproute'],
    ['amzn', 'dnf', 'docker iproute'],
    ['rocky', 'dnf', 'docker-ce iproute'],
    ['sles', 'zypper', 'docker iproute2'],
    ['arch', 'pacman', 'docker iproute2'],
  ])('installs what a bare %s lacks', async (system, manager, packages) => {
    const { status, stdout, stderr } = await boot({ [manager]: ECHO }, [], system);
    expect([status, stderr]).toEqual([0, '']);
    expect(stdout).toContain(` ${packages}\n`);
    expect(stdout).toContain('installer x64 --start --invite-file /etc/shoal/invite\n');
  });

  it('keeps the Docker of an image, and adds WireGuard for an encrypted mesh', async () => {
    const programs = { ...COMPLETE, 'apt-get': ECHO };
    expect((await boot(programs)).stdout).not.toContain('apt-get');
    agent.answers['GET /networks/encryption'] = () => ({ isOn: true });
    expect((await boot(programs)).stdout).toContain('--no-install-recommends wireguard-tools\n');
  });

  it("downloads its processor's package, and passes the seeds on", async () => {
    const url = `${ARM64}?a=$HOME&b=1;c`;
    const programs = { ...COMPLETE, uname: 'echo aarch64', curl: `${ECHO} >&2; cat ${dir}/arm64` };
    const { stdout, stderr } = await boot(programs, ['--package', url, '--seed', 'mesh.test:7950']);
    expect(stderr).toContain(` ${url}\n`);
    expect(stdout).toMatch(/installer arm64 .* -- --seed mesh.test:7950\n/);
  });

  it('first completes an installation that a reboot has interrupted, since apt-get refuses until then', async () => {
    const programs = { dpkg: `${ECHO}; : >$0.ran`, 'apt-get': '[ -e "$PATH/dpkg.ran" ]' };
    expect((await boot(programs)).stdout).toMatch(/^dpkg --configure -a\n.*installer x64/s);
    expect((await boot({ ...COMPLETE, dpkg: 'exit 2' })).stdout).toContain('installer x64');
  });

  it('repeats a failed installation and a broken download', async () => {
    const failOnce = '[ -e $0.ran ] || { echo half; : >$0.ran; exit 1; }';
    const { stdout } = await boot({ 'apt-get': `${failOnce}; ${ECHO}`, curl: `${failOnce}; ${USUAL.curl}` });
    expect(stdout).toMatch(/docker.io.*installer x64/s);
  });

  it.each([
    ['does not match its checksum', { ...COMPLETE, curl: `cat ${dir}/arm64` }],
    ['cannot download', { ...COMPLETE, curl: 'exit 22' }],
    ['has no package for aarch64', { uname: 'echo aarch64' }],
    ['use an image that has nftables iptables docker', {}],
  ])('runs no installer, and says: %s', async (words, programs) => {
    const { status, stdout, stderr } = await boot(programs);
    expect(stderr).toContain(words);
    expect(stdout).not.toContain('installer');
    expect(status).toBe(1);
  });
});

describe('the user data of --script', () => {
  const FLAGS = [...WORKER, '--package', `${X64}?a=$HOME&b='`];

  /**
   * Runs the user data with /etc and /run in a new folder. Its setup stops at `uname`, and leaves a line in
   * the log.
   */
  async function boot(folders: string[], programs: Record<string, string>) {
    const root = mkdtempSync(join(dir, 'root-'));
    const moved = (text: string) => text.replace(/(?<=[ >=])\/(etc|run)\//g, `${root}/$1/`);
    const bin = join(root, 'bin');
    for (const folder of ['bin', ...folders]) mkdirSync(join(root, folder), { recursive: true });
    for (const name of ['sh', 'cat', 'chmod', 'mkdir', 'rm', 'sleep'])
      symlinkSync(`/bin/${name}`, join(bin, name));
    for (const [name, text] of Object.entries({ ...programs, uname: '' }))
      writeFileSync(join(bin, name), `#!/bin/sh\necho ${name} "$@" >>${root}/log\n${text}\n`, {
        mode: 0o755,
      });
    const run = (line: string) =>
      spawnSync('/bin/sh', ['-c', line], { env: { PATH: bin }, stdio: 'ignore' }).status;
    expect(run(moved((await invite([...FLAGS, '--script'])).out))).toBe(0);
    return { root, moved, run, read: (path: string) => readFileSync(join(root, path), 'utf8') };
  }

  it('writes the files of the YAML, and lets systemd run the setup once, after cloud-init', async () => {
    const { root, moved, run, read } = await boot(['run/systemd/system', 'etc/systemd/system'], {
      systemctl: '',
    });
    for (const { path, permissions, content } of parse((await invite(FLAGS)).out).write_files) {
      expect(read(path)).toBe(moved(content));
      expect(statSync(join(root, path)).mode & 0o777).toBe(Number.parseInt(permissions, 8));
    }
    expect(read('log')).toBe('systemctl --quiet --no-block enable --now shoal-setup.service\n');
    const unitFile = 'etc/systemd/system/shoal-setup.service';
    expect(read(unitFile)).toMatch(/^After=.*cloud-final.service/m);

    // A failed setup must not run at a later boot, when it could replace a newer shoal.
    const [, start = ''] = /^ExecStart=(.*)/m.exec(read(unitFile)) ?? [];
    expect(run(start.replaceAll('$$', '$'))).toBe(1);
    expect(read('log')).toMatch(/uname -m\nsystemctl --quiet disable shoal-setup.service\n$/);
    expect(existsSync(join(root, unitFile))).toBe(false);
  });

  it('waits in the background for cloud-init on a server without systemd, also for one that fails', async () => {
    const wait = 'until [ -e $0.done ]; do sleep 0.05; done; exit 1';
    const { root, read } = await boot([], { 'cloud-init': wait });
    try {
      await expect.poll(() => read('log')).toBe('cloud-init status --wait\n');
    } finally {
      writeFileSync(join(root, 'bin/cloud-init.done'), '');
    }
    await expect.poll(() => read('log')).toContain('uname -m');
  });
});
