/** The shortcut between containers and the tunnel: which packets take it, and which hosts do without it. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { fastPathRules } from '../../../agent/drivers/network/fast-path.ts';
import { parseNftChains } from '../../../agent/drivers/network/ruleset.ts';
import { chainSkippedByFastPath } from '../../../agent/drivers/network/skipped.ts';
import { openNftTables } from '../../../agent/drivers/network/tables.ts';
import { blockAt, peer, planWith } from './plan.ts';

const WIRING = { bridge: 'shoal0', mac: '02:42:00:00:00:01', mtu: 1_450, indexes: [4, 5], links: ['veth1'] };
const RESIDENTS = [{ address: '10.208.1.2', circles: [0] }];

/** Makes these scripts the only programs, and removes their folder after the test. */
function putOnPath(dir: string, programs: Record<string, string>): void {
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(dir, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(dir, name), 0o755);
  }
  vi.stubEnv('PATH', dir);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(dir, { recursive: true });
  });
}

describe('the shortcut', () => {
  it('leads only to members of a network on hosts whose tunnel carries the largest packets', () => {
    const peers = [
      peer({ path: 'vxlan' }),
      peer({ block: blockAt('10.208.3.0'), path: 'vxlan', mtu: 1_400 }),
      peer({ block: blockAt('10.208.4.0'), path: 'host-gw' }),
    ];
    const members = [1, 2, 3, 4, 5].map((host) => `10.208.${host}.2`);
    const plan = planWith(peers, { circles: [{ members, targets: [] }], residents: RESIDENTS });
    expect(fastPathRules(plan, WIRING)).toContain(
      'set circle0 { type ipv4_addr; size 1; elements = { 10.208.2.2 }; }',
    );
  });

  it('leaves out the ports behind published ones, in both directions', () => {
    const plan = planWith([], { circles: [{ members: [], targets: [80] }], residents: RESIDENTS });
    const rules = fastPathRules(plan, WIRING);
    expect(rules).toContain('set targets0 { type inet_service; elements = { 80 }; }');
    expect(rules.match(/@circle0 .* fwd/g)).toEqual(
      Array(2).fill('@circle0 tcp sport != @targets0 tcp dport != @targets0 fwd'),
    );
  });
});

describe('rules of other programs', () => {
  const WITHIN = 'ip saddr 10.208.0.0/12 ip daddr 10.208.0.0/12';
  const chain = (name: string, ...lines: string[]): string =>
    `${[`\tchain ${name} {`, ...lines].join('\n\t\t')}\n\t}\n`;
  const hooked = (hook: string, policy: string, ...rules: string[]): string =>
    chain(hook, `type filter hook ${hook} priority filter; policy ${policy};`, ...rules);
  const table = (name: string, ...chains: string[]): string => `table ${name} {\n${chains.join('\n')}}\n`;
  const docker = (...rules: string[]): string =>
    table(
      'ip filter',
      chain('DOCKER-USER', ...rules),
      hooked('forward', 'drop', 'counter jump DOCKER-USER', 'drop'),
    );
  const behind = (...rules: string[]): string =>
    table(
      'ip filter',
      chain('DOCKER-USER', ...rules),
      hooked('forward', 'drop', 'counter jump DOCKER-USER', `${WITHIN} counter accept`, 'drop'),
    );
  const skipped = (listed: string) => chainSkippedByFastPath(parseNftChains(listed), '10.208.0.0/12');

  it.each([
    ['behind our opening', docker('ct mark 0x5a000000 counter accept', `${WITHIN}  counter accept`, 'drop')],
    ['behind our opening as a newer nft prints it', docker(`${WITHIN} xt match "comment" counter accept`)],
    ['of an older Docker', behind('counter return')],
    ['for another device', behind('iifname "eth0" ip saddr != 192.0.2.0/24 counter drop')],
    ['behind a RETURN for private senders', behind('ip saddr 10.0.0.0/8 counter return', 'counter drop')],
    ["of Debian's empty firewall", table('inet filter', hooked('forward', 'accept'))],
    ['for packets to the host', table('inet filter', hooked('input', 'drop'))],
    ['for IPv6', table('ip6 filter', hooked('forward', 'drop'))],
  ])('allow the shortcut: those %s', (_what, listed) => {
    expect(skipped(listed)).toBeUndefined();
  });

  it.each([
    ['before our opening', docker('tcp dport 5432 counter drop', `${WITHIN} counter accept`)],
    ['for every device', behind('tcp dport 5432 counter drop', 'counter return')],
    ['for all devices but one', behind('iifname != "eth0" counter drop')],
    ['for the tunnel', behind('iifname "shoalvx" counter drop')],
    ['behind a RETURN for some containers', behind('ip saddr 10.208.0.0/16 counter return', 'counter drop')],
    ['that accept only some packets', docker(`${WITHIN} tcp dport 80 counter accept`)],
    ['that drop by their policy', table('inet guard', hooked('forward', 'drop', 'iifname "shoal0" accept'))],
    ['that only count', table('ip mine', hooked('postrouting', 'accept', 'counter'))],
    ['of a bridge', table('bridge mine', hooked('input', 'drop'))],
  ])('forbid the shortcut: those %s', (_what, listed) => {
    expect(skipped(listed)).toBeDefined();
  });
});

it('a kernel that refuses the shortcut gets the firewall alone, and is not asked again for each container', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'shoal-shortcut-'));
  const devices = [
    { ifindex: 4, ifname: 'shoal0', mtu: 1_450, addr_info: [{ local: '10.208.1.1' }] },
    { ifindex: 5, ifname: 'shoalvx', mtu: 1_450 },
  ];
  const programs = {
    ip: `echo '${JSON.stringify(devices)}'`,
    nft: `case $(/bin/cat) in *netdev*) echo refused >>${dir}/calls; echo 'Not supported' >&2; exit 1 ;; esac; echo loaded >>${dir}/calls`,
  };
  putOnPath(dir, programs);
  const tables = openNftTables(() => undefined);
  const plan = planWith([], { circles: [{ members: [], targets: [] }], residents: RESIDENTS });
  await tables.rewire(plan.block);
  for (const next of [planWith([]), plan, { ...plan }]) await tables.program(next);
  expect(readFileSync(join(dir, 'calls'), 'utf8')).toBe('refused\nloaded\nloaded\n');
  expect(tables.hindrance()).toMatch(/Not supported$/);
});

it.each([
  ['docker-bridges', "Docker's nftables backend has firewall rules"],
  ['mine', 'this host has its own firewall rules'],
])('says whose rules in the table %s keep the shortcut off', async (table, said) => {
  const chain = '\tchain forward {\n\t\ttype filter hook forward priority filter; policy drop;\n\t}';
  putOnPath(mkdtempSync(join(tmpdir(), 'shoal-shortcut-')), {
    nft: `echo 'table ip ${table} {\n${chain}\n}'`,
  });
  const tables = openNftTables(() => undefined);
  await tables.survey('10.208.0.0/12');
  expect(tables.hindrance()).toContain(said);
});
