// Firewalls of the host that iptables cannot open, and Docker's chains after somebody has deleted them.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { oneLine } from '../../../agent/base/system/error-text.ts';
import { explainLostChains } from '../../../agent/drivers/engine/docker/chains-gone.ts';
import { type DockerApi, DockerFailed } from '../../../agent/drivers/engine/docker/connection.ts';
import {
  firewallFixCommand,
  firewallWithoutWireGuard,
  type RequiredTraffic,
} from '../../../agent/drivers/network/blocked-by.ts';
import { lastAddressOfSubnet } from '../../../agent/drivers/network/bridge-address.ts';
import { findLostDockerChains } from '../../../agent/drivers/network/docker-chains.ts';
import { nftTransactionAuthor } from '../../../agent/drivers/network/rule-changes.ts';

/** Makes a program that always prints this text. */
function programPrints(name: string, text: string): void {
  const dir = mkdtempSync(join(tmpdir(), 'shoal-firewall-'));
  writeFileSync(join(dir, 'text'), text);
  writeFileSync(join(dir, name), `#!/bin/sh\nexec /bin/cat "${dir}/text"\n`);
  chmodSync(join(dir, name), 0o755);
  vi.stubEnv('PATH', dir);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(dir, { recursive: true });
  });
}

const NAMES: RequiredTraffic = {
  hook: 'input',
  nft: ['udp dport 53', 'tcp dport 53'],
  firewalld: ['--zone=docker --add-interface=shoal0'],
};

const chain = (name: string, hook: string, policy: string, ...rules: string[]): string =>
  `${[`\tchain ${name} {`, `type filter hook ${hook} priority filter; policy ${policy};`, ...rules].join(
    '\n\t\t',
  )}\n\t}\n`;

describe('the command that opens a firewall', () => {
  it('adds only missing rules, to the chain that drops packets', async () => {
    const mine = chain('input', 'input', 'drop', 'ct state established accept', 'udp dport 53 accept');
    const tables = [
      `table ip filter {\n${chain('INPUT', 'input', 'drop')}}`,
      `table inet other {\n${chain('all', 'input', 'accept')}${chain('on', 'forward', 'drop')}}`,
      `table inet mine {\n${mine}}`,
      `table ip shoal {\n${chain('input', 'input', 'accept')}}`,
    ];
    programPrints('nft', tables.join('\n'));
    expect(await firewallFixCommand(NAMES)).toBe('nft insert rule inet mine input tcp dport 53 accept');
    expect(await firewallFixCommand({ ...NAMES, hook: 'forward' })).toBe(
      'nft insert rule inet other on udp dport 53 accept && nft insert rule inet other on tcp dport 53 accept',
    );
  });

  it('uses firewall-cmd if firewalld runs, which forgets other rules', async () => {
    programPrints('nft', `table inet firewalld {\n${chain('filter_INPUT', 'input', 'accept')}}`);
    expect(await firewallFixCommand(NAMES)).toBe(
      'firewall-cmd --permanent --zone=docker --add-interface=shoal0 && firewall-cmd --reload',
    );
  });

  it('is empty if only iptables has rules, which the agent has opened', async () => {
    programPrints('nft', `table ip filter {\n${chain('INPUT', 'input', 'drop')}}`);
    expect(await firewallFixCommand(NAMES)).toBe('');
  });
});

describe('a change of the firewall,', () => {
  it.each([
    ['a published port of Docker', 'docker', 'add rule ip nat DOCKER tcp dport 80 dnat to 172.17.0.2:80'],
    ['our own programming', 'agent', 'add table ip shoal\ndelete table ip shoal\nadd chain ip shoal input'],
    ['our rules for ports', 'agent', 'add table ip shoal-ports\ndelete table ip shoal-ports'],
    ['our table deleted by others', 'others', 'delete chain ip shoal input\ndelete table ip shoal'],
    ['a flush', 'others', 'delete rule ip filter FORWARD handle 3\ndelete rule ip filter INPUT handle 4'],
    ["the administrator's rule", 'others', 'insert rule ip filter DOCKER-USER iifname "eth0" drop'],
    ['a chain of the host', 'others', 'add chain inet filter input { type filter hook input priority 0; }'],
  ])('%s, counts as made by: %s', (_what, author, lines) => {
    expect(nftTransactionAuthor(`${lines}\n`)).toBe(author);
  });
});

describe("Docker's chains", () => {
  const nat = '-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER';
  const filter = '-A FORWARD -j DOCKER-USER';

  it.each([
    ['there', null, [nat, filter]],
    ['flushed from the nat table', 'nat', [filter]],
    ['flushed from the filter table', 'filter', [nat]],
  ])('are recognised as %s', async (_what, missing, lines) => {
    programPrints('iptables', ['-P INPUT ACCEPT', ...lines].join('\n'));
    expect(await findLostDockerChains()).toBe(missing);
  });

  it.each([
    [true, 'containers keep running during the restart'],
    [false, "this restarts all of the host's containers"],
  ])(
    'are named as the reason of a failed start if they are gone, with the remedy and its cost (live-restore: %s)',
    async (LiveRestoreEnabled, cost) => {
      const never = async (): Promise<never> => Promise.reject(new Error('not asked for'));
      const call = async <T>() => ({ LiveRestoreEnabled }) as T;
      const connection: DockerApi = { call, open: never, hijack: never, close: () => undefined };
      const said = `driver failed programming external connectivity on endpoint ${'x'.repeat(300)}: iptables: No chain/target/match by that name. (exit status 1)`;
      const reason = await explainLostChains(connection, new DockerFailed(oneLine(said), 500));
      expect(String(reason)).toContain('systemctl restart docker');
      expect(String(reason)).toContain(cost);
      // The reason must fit into one line without being shortened.
      expect(oneLine(String(reason))).toBe(String(reason));
      const other = new DockerFailed('no such image');
      expect(await explainLostChains(connection, other)).toBe(other);
    },
  );
});

it('the check of the firewall uses the last address of the bridge, which containers get last', () => {
  expect(lastAddressOfSubnet({ device: 'shoal0', address: '10.208.1.1', bits: 24 })).toBe('10.208.1.254/24');
  expect(lastAddressOfSubnet({ device: 'docker0', address: '172.17.0.1', bits: 16 })).toBe(
    '172.17.255.254/16',
  );
});

it.each([
  ['inet firewalld', ['shoalvx', 'shoal0'], /--zone=docker --add-interface=shoalwg/],
  ['inet mine', ['shoalvx'], /add the same ones to the table inet mine/],
  ['inet firewalld', ['shoalvx', 'shoalwg'], /^null$/],
  ['inet mine', ['eth0'], /^null$/],
  ['ip filter', ['shoalvx'], /^null$/],
])('tells whether the table %s with rules for %j is ready for WireGuard', (table, devices, text) => {
  const rules = devices.map((device) => `iifname "${device}" accept`);
  const chain = { table, name: 'INPUT', isDropping: true, rules };
  expect(String(firewallWithoutWireGuard([chain]))).toMatch(text);
});
