/**
 * `host add` and `host upgrade` without a host: wrong input, and how they judge machines.
 * `npm test long upgrade` has real ones.
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  createMesh,
  joinMesh,
  labelPublicAddress,
  publicAddressOf,
} from '../../cli/setup/provision/enter.ts';
import type { Facts } from '../../cli/setup/provision/facts.ts';
import { mergeFlags, natAddress } from '../../cli/setup/provision/flags.ts';
import { showProgress } from '../../cli/setup/provision/job.ts';
import {
  checkConflicts,
  checkLibraries,
  checkMachine,
  firewallAdvice,
  missingPackages,
} from '../../cli/setup/provision/needs.ts';
import { quote } from '../../cli/setup/provision/shell.ts';
import { shoal } from './run.ts';

const TOOLS = ['tar', 'gzip', 'ip', 'nft', 'iptables'];
const facts = (over: Partial<Facts>): Facts => ({
  ...{
    machine: 'Linux x86_64',
    processor: 'x64',
    hostname: 'h1',
    systems: ['ubuntu', 'debian'],
    glibc: '2.39',
    hasLibatomic: true,
    systemVersion: 24,
    kernel: '6.12.0-55.el10',
    hasMatches: true,
    hasVmxnet3: false,
    hasDockerChains: true,
  },
  ...{
    programs: [...TOOLS, 'dockerd', 'docker', 'apt-get'],
    docker: '28.5.2',
    dockerRoot: '/var/lib/docker',
  },
  ...{
    hasSystemd: true,
    hasKernelWireGuard: true,
    firewall: '',
    addresses: ['127.0.0.1', '10.0.0.5'],
    listener: '',
    freeMegabytes: 900,
  },
  ...{ isInstalled: false, flags: [], variables: [], pids: '', agent: null },
  ...over,
});

describe('a wrong command line reaches no host', () => {
  it.each([
    [['add', 'me:secret@h1'], 2, 'omit the password'],
    [['add', 'me@h1', 'me@h2'], 2, 'add one host at a time'],
    [['add', 'me@h1', '--name', 'a_b'], 2, 'letters, digits and -'],
    [['add', 'me@h1', '--advertise', 'h1'], 2, 'use an IPv4 address'],
    [['add', 'me@h1', '--label', 'a=b c'], 2, 'has a space'],
    [['add', 'me@h1', '--', '--lissen', 'x'], 2, 'did you mean --listen'],
    [['add', 'me@h1', '--sudo-password-stdin'], 2, 'standard input has no password'],
    [['add', 'me@h1', '--package', 'none.tgz'], 1, '--package none.tgz: there is no such file'],
    [['add', 'me@h1', '--package', import.meta.filename], 1, 'it is damaged, or not a package'],
    [['upgrade'], 2, 'specify either the hosts to upgrade or --all'],
  ])('%j', async (args, code, words) => {
    const ran = await shoal(['host', ...args], { env: { PATH: '/nowhere' } });
    expect(ran).toEqual({ code, out: '', err: expect.stringMatching(/^shoal: .*\n$/) });
    expect(ran.err).toContain(words);
  });
});

describe('a machine', () => {
  it('that has everything is accepted', () => {
    expect(checkMachine('h1', facts({}))).toBe('x64');
    expect(missingPackages(facts({}), [])).toBeNull();
    expect(missingPackages(facts({ docker: '', programs: TOOLS }), ['--engine', 'none'])).toBeNull();
  });

  it.each([
    [
      'apt-get',
      ['ubuntu', 'debian'],
      /install -y --install-recommends docker\.io \$\(.*\) && systemctl enable --now docker$/,
    ],
    ['dnf', ['fedora'], /^dnf install -y moby-engine &&/],
    ['dnf', ['amzn', 'fedora'], /^dnf install -y docker &&/],
    ['dnf', ['rocky', 'rhel', 'centos', 'fedora'], /docker-ce\.repo && dnf install -y docker-ce &&/],
  ])('without Docker gets a fix by %s on %j', (manager, systems, fix) => {
    expect(missingPackages(facts({ docker: '', programs: [...TOOLS, manager], systems }), [])?.fix).toMatch(
      fix,
    );
  });

  it.each([
    ['docker-buildx', 'docker.io docker-buildx'],
    ['docker-buildx-plugin', 'docker.io'],
    ['', 'docker.io'],
  ])('whose apt offers "%s" gets %s', (offered, installed) => {
    const fix = missingPackages(facts({ docker: '', programs: [...TOOLS, 'apt-get'] }), [])?.fix;
    const fakes = `apt-cache() { echo ${offered}; }; apt-get() { echo "$*"; }; systemctl() { :; }`;
    expect(String(execFileSync('bash', ['-c', `${fakes}; ${fix}`]))).toContain(`recommends ${installed}\n`);
  });

  it.each([
    ['apt-get', 'libatomic1'],
    ['dnf', 'libatomic'],
    ['zypper', 'libatomic1'],
  ])('without libatomic needs nothing, but a package of 0.8 needs it by %s', (manager, name) => {
    const bare = facts({ hasLibatomic: false, programs: [...TOOLS, manager] });
    expect(missingPackages(bare, [])).toBeNull();
    expect(() => checkLibraries('h1', bare)).toThrow(new RegExp(`^h1 .* '${manager} .* ${name}'$`));
    expect(() => checkLibraries('h1', { ...bare, hasLibatomic: true })).not.toThrow();
  });

  it("with VMware's network card needs ethtool", () => {
    expect(missingPackages(facts({ hasVmxnet3: true }), [])?.fix).toMatch(/ ethtool$/);
  });

  it('that must encrypt needs wg, and wireguard-go only without the module', () => {
    expect(missingPackages(facts({}), [], { encrypts: true })?.fix).toMatch(
      /-y --no-install-recommends wireguard-tools$/,
    );
    expect(missingPackages(facts({ hasKernelWireGuard: false }), [], { encrypts: true })?.what).toBe(
      'has no wg, wireguard-go',
    );
    expect(missingPackages(facts({ programs: [...TOOLS, 'wg'] }), [], { encrypts: true })).toBeNull();
  });

  it('is public by an address of its own or of its NAT, unless it advertises a private one', () => {
    const open = facts({ addresses: ['127.0.0.1', '10.0.0.5', '203.0.113.7'] });
    expect(publicAddressOf(facts({}), [])).toBeUndefined();
    expect(publicAddressOf(facts({}), [], '203.0.113.9')).toBe('203.0.113.9');
    expect(publicAddressOf(open, [])).toBe('203.0.113.7');
    expect(publicAddressOf(open, ['--advertise', '10.0.0.5'])).toBeUndefined();
  });

  it('whose Docker runs without its command gets that, and is not taken for dead', () => {
    expect(missingPackages(facts({ docker: '', programs: [...TOOLS, 'dockerd', 'apt-get'] }), [])).toEqual({
      what: 'has no docker command',
      fix: expect.stringContaining('docker-cli'),
    });
  });

  it("of Red Hat's family gets the modules of its kernel in version 10, and no WireGuard in version 8", () => {
    const rocky = { systems: ['rocky', 'rhel', 'fedora'], programs: [...TOOLS, 'dnf'] };
    expect(
      missingPackages(facts({ ...rocky, systemVersion: 10, hasMatches: false, docker: '' }), [])?.fix,
    ).toContain("dnf install -y 'kernel-modules-extra-6.12.0-55.el10' docker-ce &&");
    const old = facts({ ...rocky, systemVersion: 8, hasKernelWireGuard: false });
    expect(missingPackages(old, [], { encrypts: true })).toMatchObject({
      fix: null,
      advice: expect.stringContaining('version 9'),
    });
    expect(missingPackages(old, [])).toBeNull();
  });

  it('whose Docker is off only needs it started', () => {
    expect(missingPackages(facts({ docker: '' }), [])?.fix).toBe('systemctl enable --now docker');
  });

  it.each<[Partial<Facts>, string]>([
    [{ machine: 'Linux armv7l', processor: undefined }, 'x86_64 or aarch64'],
    [{ glibc: '2.9' }, 'has glibc 2.9'],
    [{ glibc: '' }, 'has no glibc'],
    [{ freeMegabytes: 90 }, 'has 90 MB free'],
    [{ docker: '19.03.15' }, 'upgrade it to 20.10'],
    [{ dockerRoot: '/var/snap/docker/common/var-lib-docker' }, 'snap remove docker'],
    [{ listener: 'dockerd' }, 'Swarm mode'],
  ])('with %j is refused', (over, words) => {
    expect(() => [checkMachine('h1', facts(over)), checkConflicts('h1', facts(over), [])]).toThrow(words);
  });

  it('is behind NAT only if it lacks the address that ssh has used', () => {
    const used = [['203.0.113.7'], ['10.0.0.5'], ['127.0.0.2'], []];
    expect(used.map((one) => natAddress(one, facts({})))).toEqual([
      '203.0.113.7',
      undefined,
      undefined,
      undefined,
    ]);
  });

  it('with a firewall is told how to let the others in', () => {
    expect(firewallAdvice(facts({ firewall: 'iptables' }), ['10.0.0.6'])).toBe(
      'sudo iptables -I INPUT -s 10.0.0.6 -j ACCEPT',
    );
    expect(firewallAdvice(facts({ firewall: 'ufw' }), ['10.0.0.6'])).toBe('sudo ufw allow from 10.0.0.6');
  });
});

it('given flags replace only their own kind, and equal ones change nothing', () => {
  const present = ['--data-dir=/srv', '--label', 'a=1', '--label', 'b=2'];
  expect(mergeFlags(present, ['--label', 'a=1', '--data-dir', '/srv'])).toBe(present);
  expect(mergeFlags(present, ['--label', 'a=3']).join(' ')).toBe('--data-dir /srv --label b=2 --label a=3');
});

it('a quoted word passes a shell unchanged', () => {
  const word = `it's \\ "$HOME" \`x\`\n`;
  expect(String(spawnSync('sh', ['-c', `printf %s ${quote(word)}`]).stdout)).toBe(word);
});

it('a long step and many short ones are never silent for ten seconds', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  const { doing } = showProgress((line) => lines.push(line));
  for (const step of ['copying', 'unpacking', 'starting', 'starting', 'starting', 'starting']) {
    doing(step);
    vi.advanceTimersByTime(5_000);
  }
  doing(null);
  vi.advanceTimersByTime(60_000);
  expect(lines).toEqual(['unpacking (3 s)', 'starting (6 s)', 'starting (14 s)']);
});

it.each([
  ['its own public address', ['10.0.0.5', '203.0.113.7'], undefined, [], '203.0.113.7'],
  ['the address of its NAT', ['10.0.0.5'], '203.0.113.9', [], '203.0.113.9'],
  ['no private address', ['10.0.0.5'], '192.168.0.1', [], undefined],
  ['what the operator has given', ['203.0.113.7'], undefined, ['shoal.public-address=192.0.2.1'], undefined],
])('a new host is labelled with %s', async (_, addresses, outer, given, wanted) => {
  const call = vi.fn(async (_route: string, _request: { body: { set: Record<string, string> } }) => ({}));
  const host = { context: { call }, facts: facts({ addresses }), given };
  await labelPublicAddress(host as never, outer, false);
  expect(call.mock.calls[0]?.[1].body.set['shoal.public-address']).toBe(wanted);
});

it.each([
  ['created', (host: never) => createMesh(host)],
  ['joined', (host: never) => joinMesh(host, { hosts: [] } as never)],
])(
  'a host that has %s a mesh is a member, although its agent then misses `shoal version`',
  async (change, enter) => {
    const membership = { mesh: 'mesh-1', host: 'h1', id: 'id-1' };
    const answers = [JSON.stringify({ data: membership })];
    const silence = `version=${JSON.stringify({ data: { agent: null } })}`;
    const run = async () => ({ code: 0, out: Buffer.from(answers.shift() ?? silence) });
    const agent = { version: '0.9.0', host: 'h1', id: '', mesh: null, ready: true };
    const host = {
      context: { call: async () => ({ data: { invite: 'an invite' } }), tell: vi.fn(), json: true },
      shell: { run, doing: vi.fn() },
      facts: facts({ agent } as never),
      options: {},
      given: [],
      changes: [],
    };
    await enter(host as never);
    expect(host.changes).toEqual([change]);
    expect(host.facts.agent).toEqual({ ...agent, ...membership });
  },
);
