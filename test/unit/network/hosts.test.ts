/** The overlay network on different hosts: their tools, engines, routes and addresses. */

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  ACCEPT_RULE_COMMENT,
  overlayAcceptRules,
  syncAcceptRules,
} from '../../../agent/base/system/accept-rules.ts';
import { addressToAdvertise, defaultRouteDevice } from '../../../agent/base/system/address.ts';
import { expectNetworkTools } from '../../../agent/base/system/tools.ts';
import type { EngineRequest } from '../../../agent/drivers/engine/docker/client.ts';
import { type DockerApi, DockerFailed } from '../../../agent/drivers/engine/docker/connection.ts';
import { ensureBridgeNetwork } from '../../../agent/drivers/network/bridge.ts';
import { openOverlayDriver } from '../../../agent/drivers/network/network.ts';
import { openOverlayNetwork } from '../../../agent/drivers/network/open.ts';
import { watchOverlayPaths } from '../../../agent/drivers/network/paths.ts';
import { parseRoutedSubnets, readMtu } from '../../../agent/drivers/network/underlay.ts';
import { defaultHostName, readAgentSettings } from '../../../agent/startup/settings.ts';
import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import { leaseKind } from '../../../protocol/rows/records/lease.ts';
import { answering } from '../../engine/requests.ts';
import { peer, planWith } from './plan.ts';

// The kernel settings of this machine stay as they are.
vi.mock('node:fs/promises', async (original) => ({
  ...(await original<typeof import('node:fs/promises')>()),
  writeFile: async () => undefined,
}));

/** a block to which every kernel refuses to connect */
const NOWHERE = ipBlockOf('224.0.0.1')!;

/** Replaces all programs in PATH by these scripts, and returns their folder. */
function onlyTools(scripts: Record<string, string>): string {
  const dir = mkdtempSync(join(tmpdir(), 'tools-'));
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(dir, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', dir);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(dir, { recursive: true });
  });
  return dir;
}

describe('the tools for the overlay network', () => {
  it('are those in the README', async () => {
    onlyTools({ ip: '', bridge: '', iptables: '', nft: '' });
    await expectNetworkTools();
  });

  it('are named if they are missing, in the log and by `shoal doctor`', async () => {
    onlyTools({ ip: '', bridge: '', iptables: '' });
    const { flat, said } = await opened('--advertise', '10.0.0.1');
    expect(flat?.config).toBe(null);
    expect(flat?.network.status().trouble).toContain('nft is not installed: install nftables');
    expect(said).toEqual([expect.stringMatching(/^info .*: nft is not installed/)]);
  });
});

/** watches a firewall that nobody changes */
const changes = { isTouched: () => true, onOthers: () => undefined, close: () => undefined };

/** Opens the overlay network with these flags, and returns it with the log. */
async function opened(...flags: string[]) {
  const said: string[] = [];
  const log = (level: string, line: string): void => void said.push(`${level} ${line}`);
  const settings = readAgentSettings(flags, {})!;
  const flat = await openOverlayNetwork({
    settings,
    sealingSeed: new Uint8Array(32),
    changes,
    log,
    hadOne: false,
    report: () => undefined,
    name: `shoal-test-${process.pid}`,
  });
  return { flat, said };
}

describe('an agent', () => {
  it.each([
    [['--engine', 'process:/tmp'], 'needs a Docker engine on this machine'],
    [['--advertise', '127.0.0.1'], 'but 127.0.0.1 is not one'],
    [['--advertise', 'fd00::1'], 'but fd00::1 is not one'],
  ])(
    'with %s works without the overlay network, which is a fault only if a flag asks for it',
    async (flags, why) => {
      const { flat, said } = await opened(...flags);
      expect(flat).toBe(null);
      expect(said).toEqual([expect.stringContaining(why)]);
      expect((await opened(...flags, '--network', 'vxlan')).flat?.network.status().trouble).toContain(why);
    },
  );

  it('leaves the overlay network to another agent of its machine that has it', async () => {
    onlyTools({ ip: `echo '[]'`, bridge: '', iptables: '', nft: '' });
    const first = await opened('--advertise', '10.0.0.1');
    const second = async () => (await opened('--advertise', '10.0.0.1')).flat?.network.status().trouble;
    // Try again, since the other agent may be too slow to give its name on a busy machine.
    await expect.poll(second).toContain(`another agent (process ${process.pid})`);
    await first.flat?.network.close();
    const third = await opened('--advertise', '10.0.0.1');
    expect(third.flat?.config?.path).toBe('vxlan');
    await third.flat?.network.close();
  });
});

describe('an engine', () => {
  /** Refuses networks whose options contain this word, as Docker 27 does. */
  function engine(unknown: string): { connection: DockerApi; made: unknown[] } {
    const made: unknown[] = [];
    const ask = async (request: EngineRequest): Promise<unknown> => {
      if (request.method !== 'POST') return [];
      if (JSON.stringify(request.body).includes(unknown))
        throw new DockerFailed(`failed to parse value: ${unknown} (unknown gateway mode ${unknown})`, 400);
      return made.push(request.body);
    };
    const never = async (): Promise<never> => Promise.reject(new Error('not asked for'));
    const call = answering(ask);
    return { connection: { call, open: never, hijack: never, close: () => undefined }, made };
  }

  it('that cannot open a network to other hosts does not close it either', async () => {
    const { connection, made } = engine('nat-unprotected');
    const up = await ensureBridgeNetwork(connection, ipBlockOf('10.208.1.0')!, 1_450);
    expect(up.name).toBe('shoal');
    expect(made).toHaveLength(1);
  });

  it('that is down does not delay routes to other hosts', async () => {
    // Simulate a kernel without any tunnel.
    const nothing = `printf '[{},{}]\\n[]\\n[]\\n'`;
    const nft = '/bin/cat >"$(/usr/bin/dirname "$0")/rules"';
    const dir = onlyTools({ ip: nothing, bridge: "echo '[]'", iptables: '', nft });
    const socketPath = join(dir, 'docker.sock');
    const docker = createServer((_, response) => response.end('[]')).listen(socketPath);
    const { promise: isUp, resolve: report } = Promise.withResolvers<unknown>();
    const listen = { address: '0.0.0.0', port: 7946 };
    const underlay = { address: () => '192.168.0.1', listen, mtu: () => 1_500, taken: [] };
    const options = {
      docker: { url: socketPath, socketPath },
      underlay,
      changes,
      wireGuard: { keys: { secret: '', key: '' }, runDir: dir },
      log: () => undefined,
      report,
    };
    const network = openOverlayDriver(options);
    network.program(planWith([]));
    expect(await isUp).toMatchObject({ name: 'shoal' });
    docker.close();
    docker.closeAllConnections();
    network.program(planWith([peer({})]));
    const rules = (): string => readFileSync(join(dir, 'rules'), 'utf8');
    await expect.poll(rules).toContain('192.168.0.2');
    await network.close();
  });
});

describe("the host's own firewall", () => {
  /** Makes an iptables with these rules, and returns the changes that it was told to make. */
  function iptables(rules: string): () => string[] {
    const dir = onlyTools({
      iptables: `case "$*" in *-S) [ "$3" = filter ] && echo '${rules}' ;; *) echo "$*" >>"$(/usr/bin/dirname "$0")/changes" ;; esac`,
    });
    const file = join(dir, 'changes');
    return () => (existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []);
  }
  const end = '-m comment --comment shoal -j ACCEPT';
  const known = `-A INPUT -s 10.208.0.0/12 -d 10.208.0.0/12 -p udp -m udp --dport 53 ${end}`;

  it('is opened for the mesh in existing chains, once', async () => {
    const changes = iptables(`-P INPUT DROP\n${known}\n-A INPUT -i old ${end}`);
    await syncAcceptRules(ACCEPT_RULE_COMMENT, overlayAcceptRules('10.208.0.0/12', 7_946));
    expect(changes()).toEqual([
      ...['53', '7946', '7948:7957'].map(
        (port) =>
          `-w -t filter -I INPUT -s 10.208.0.0/12 -d 10.208.0.0/12 -p tcp -m tcp --dport ${port} ${end}`,
      ),
      `-w -t filter -I INPUT -p udp -m udp --dport 7948 ${end}`,
      `-w -t filter -D INPUT -i old ${end}`,
    ]);
  });

  it("keeps its own rules when shoal's are removed", async () => {
    const changes = iptables(`-P INPUT DROP\n${known}\n-A INPUT -j ACCEPT`);
    await syncAcceptRules(ACCEPT_RULE_COMMENT, []);
    expect(changes()).toEqual([`-w -t filter ${known.replace('-A', '-D')}`]);
  });
});

describe('the way to another host', () => {
  it('counts as lost if nothing gets through, but not if only a port is closed', async () => {
    const [there, lost] = [peer({ block: ipBlockOf('127.0.0.1')!, port: 1 }), peer({ block: NOWHERE })];
    const { promise: news, resolve } = Promise.withResolvers<unknown>();
    const paths = watchOverlayPaths((...changed) => resolve(changed));
    onTestFinished(() => paths.close());
    paths.follow([there, lost], []);
    expect(await news).toEqual([lost, 'silent']);
    expect(paths.lost()).toEqual([NOWHERE]);
    paths.follow([there], []);
    expect(paths.lost()).toEqual([]);
  });
});

describe('the MTU', () => {
  const entry = { netmask: '', family: 'IPv4', mac: '', internal: false, cidr: null } as const;
  const devices = { wg0: [{ ...entry, address: '10.50.0.2' }] };

  it("is that of the address's device, and at most 1500 behind NAT", () => {
    expect(readMtu('10.50.0.2', devices, (device) => (device === 'wg0' ? 1_420 : 9_001))).toBe(1_420);
    expect(readMtu('203.0.113.7', devices, () => 9_001)).toBe(1_500);
    expect(readMtu('203.0.113.7', devices, () => 1_460)).toBe(1_460);
  });

  it.each(['575', '65536', '1400b', '1e3'])('cannot be set to %s', (mtu) => {
    expect(() => readAgentSettings(['--mtu', mtu], {})).toThrow(
      `--mtu ${mtu}: use a number of bytes from 576`,
    );
  });
});

describe('routes of the host', () => {
  it('that halve the default route leave every range free', () => {
    const routes = ['default', '0.0.0.0/1', '128.0.0.0/1', '10.8.0.0/24'].map((dst) => ({
      dst,
      dev: 'tun0',
    }));
    expect(parseRoutedSubnets(JSON.stringify(routes))).toHaveLength(1);
  });

  it("count in any table, except the kernel's own to the host's addresses", () => {
    const routes = [
      { dst: '100.101.102.103', dev: 'tailscale0', table: '52' },
      { type: 'local', dst: '10.9.8.7', dev: 'eth0', table: 'local' },
    ];
    expect(parseRoutedSubnets(JSON.stringify(routes))).toHaveLength(1);
  });
});

describe('the name of a host', () => {
  it.each([
    ['web1.example.com', 'web1'],
    ['my_host', 'my-host'],
    ['_.', 'host'],
  ])('%s becomes %s', (called, name) => {
    expect(defaultHostName(called)).toBe(name);
  });
});

describe('the address of a host', () => {
  const at = (address: string) => [
    { address, family: 'IPv4' as const, internal: false, netmask: '', mac: '', cidr: null },
  ];

  it('is never one that only its containers can reach', () => {
    const bridges = {
      docker0: at('172.17.0.1'),
      'br-0123456789ab': at('172.18.0.1'),
      shoal0: at('10.208.1.1'),
    };
    expect(addressToAdvertise('0.0.0.0', { ...bridges, eth1: at('192.168.0.7') })).toBe('192.168.0.7');
  });

  it('is that of the default route if hypervisors or VPNs have devices too', () => {
    const devices = { vboxnet0: at('192.168.56.1'), eth0: at('192.168.0.7') };
    const routes = [
      'Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask',
      'vboxnet0\t0038A8C0\t00000000\t0001\t0\t0\t0\t00FFFFFF',
      'wlan0\t00000000\t0100A8C0\t0003\t0\t0\t600\t00000000',
      'eth0\t00000000\t0100A8C0\t0003\t0\t0\t100\t00000000',
    ].join('\n');
    expect(defaultRouteDevice('')).toBe(undefined);
    expect(addressToAdvertise('0.0.0.0', devices, defaultRouteDevice(routes))).toBe('192.168.0.7');
  });
});

describe('a range from another host', () => {
  const body = (first: string, bits: number) => ({
    block: ipBlockOf(first),
    range: { first: ipBlockOf(first), bits },
    since: 0,
    settled: true,
    path: 'vxlan',
    mtu: 1_500,
  });

  it('is accepted only if it is private and a valid subnet', () => {
    expect(leaseKind.parse(body('10.208.0.0', 12), '').range.bits).toBe(12);
    expect(() => leaseKind.parse(body('8.8.8.0', 23), '')).toThrow('private range');
    expect(() => leaseKind.parse(body('10.208.5.0', 12), '')).toThrow('private range');
  });
});
