// Hosts join through NAT and VPNs, or say why they cannot. The agents run in bare network namespaces, without
// Docker.
import type { ChildProcess } from 'node:child_process';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createVerifier, sha256 } from '../../../agent/base/keys/node-crypto.ts';
import { createClient } from '../../../cli/connection/client/client.ts';
import { decodeAndVerifyInvite } from '../../../protocol/rows/trust/invite.ts';
import {
  createHost,
  endAgent,
  endAll,
  type Host,
  inviteOf,
  LAUNCHER,
  on,
  startAgent,
} from '../../cli/hosts.ts';
import { openNamespace } from '../../hosts/kernel/namespaces.ts';
import { HEAL_MS } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';
import { type Internet, type Machine, openInternet, shOn } from '../../hosts/shapes.ts';
import { PACK_MS, prepareRelease, shoalOf } from '../upgrade/released.ts';

type Bare = Host & Machine & { agent?: ChildProcess };

let internet: Internet;
let count = 0;

function useProgram({ dir, pid }: Bare, program: string): void {
  writeFileSync(join(dir, 'launch'), `#!/bin/sh\nexec nsenter -n -t ${pid} ${program} "$@"\n`, {
    mode: 0o755,
  });
}

async function bare(): Promise<Bare> {
  const index = ++count;
  const [host, namespace] = await Promise.all([createHost(`h${index}`), openNamespace('host')]);
  const made: Bare = { ...host, launcher: join(host.dir, 'launch'), index, pid: namespace.pid };
  useProgram(made, LAUNCHER);
  onTestFinished(async () => {
    await stop(made);
    namespace.end();
  });
  return made;
}

async function start(host: Bare, ...flags: string[]): Promise<void> {
  host.agent = await startAgent(host, [
    '--socket',
    host.socket,
    '--listen',
    '0.0.0.0:7946',
    '--engine',
    'none',
    ...flags,
  ]);
}

async function stop(host: Bare): Promise<void> {
  if (host.agent?.exitCode === null && host.agent.signalCode === null) await endAgent(host.agent, 'SIGTERM');
}

async function form(first: Bare, ...others: Bare[]): Promise<void> {
  expect(await on(first, 'init')).toMatchObject({ code: 0 });
  const invite = await inviteOf(first, others.length + 1);
  for (const host of others) expect(await on(host, 'join', invite)).toMatchObject({ code: 0, err: '' });
}

const hostsAt = async ({ socket }: Host) => (await createClient(socket).call('GET /hosts', {})).data;

/** Waits until all hosts list exactly these addresses, and exchange heartbeats with each other. */
async function untilAt(hosts: Bare[], addresses: string[]): Promise<void> {
  const seen = async (host: Host): Promise<string[]> =>
    (await hostsAt(host))
      .filter(({ state, self, rttMs }) => state === 'alive' && (self || rttMs !== null))
      .map(({ address }) => address)
      .sort();
  for (const host of hosts)
    await expect.poll(() => seen(host), { timeout: HEAL_MS }).toEqual(addresses.toSorted());
}

async function invited(host: Host): Promise<string[]> {
  const parsed = decodeAndVerifyInvite(
    await inviteOf(host),
    { verify: createVerifier(), hash: sha256 },
    Date.now(),
  );
  return parsed.ok ? parsed.invite.addresses : [];
}

const firewall = (host: Machine, hook: string, rule: string): Promise<string> =>
  shOn(
    host,
    `echo 'flush ruleset; table ip wall { chain one { type filter hook ${hook} priority 0; ${rule}; }; }' | nft -f -`,
  );

describe.skipIf(!available().ok)('join', () => {
  beforeAll(async () => {
    internet = await openInternet();
  });
  afterAll(async () => {
    await endAll();
    internet.end();
  });

  it('works behind 1:1 NAT with --advertise, also for a host of release 0.8', {
    timeout: PACK_MS,
  }, async (test) => {
    const release = await prepareRelease();
    if (!release.ok) test.skip(release.why);
    const hosts = [await bare(), await bare()] as const;
    const addresses = await Promise.all(hosts.map((host) => internet.putBehindNat(host, true)));
    await Promise.all(hosts.map((host, at) => start(host, '--advertise', addresses[at] ?? '')));
    await form(...hosts);
    expect((await invited(hosts[0]))[0]).toBe(`${addresses[0]}:7946`);
    await untilAt([...hosts], addresses);
    await stop(hosts[1]);
    useProgram(hosts[1], shoalOf());
    await start(hosts[1], '--advertise', addresses[1] ?? '');
    await untilAt([...hosts], addresses);
  });

  it('takes --public-address between clouds, keeps it, and leaves it unused on a private network', async () => {
    const [a, b] = [await bare(), await bare()];
    const outer = [await internet.putBehindNat(a, true), await internet.putBehindNat(b, true)];
    const both = async (): Promise<void> => {
      await on(a, 'init', '--public-address', outer[0] ?? '');
      expect(await on(b, 'join', await inviteOf(a), '--public-address', outer[1] ?? '')).toMatchObject({
        code: 0,
      });
    };
    await Promise.all([start(a), start(b)]);
    await both();
    await untilAt([a, b], outer);
    await Promise.all([stop(a), stop(b)]);
    await Promise.all([start(a), start(b)]);
    await untilAt([a, b], outer);

    for (const host of [b, a]) await on(host, 'leave', '--force');
    const inner = [await internet.addVpn(a), await internet.addVpn(b)];
    await both();
    await untilAt([a, b], inner);
  });

  it('moves both hosts to the VPN that connects them, and they wait for it after a restart', async () => {
    const [a, b] = [await bare(), await bare()];
    await Promise.all([a, b].map((host) => internet.putBehindNat(host, false)));
    const inner = [await internet.addVpn(a), await internet.addVpn(b)];
    await Promise.all([start(a), start(b)]);
    await form(a, b);
    await untilAt([a, b], inner);
    expect((await invited(a))[0]).toBe(`${inner[0]}:7946`);

    await Promise.all([stop(a), stop(b), internet.removeVpn(a), internet.removeVpn(b)]);
    await Promise.all([start(a), start(b)]);
    expect((await hostsAt(a)).map(({ address }) => address).sort()).toEqual(inner.toSorted());
    await Promise.all([internet.addVpn(a), internet.addVpn(b)]);
    await untilAt([a, b], inner);

    await shOn(b, 'ip address flush dev vpn0; ip address add 10.50.0.200/24 dev vpn0');
    await untilAt([a, b], [inner[0] ?? '', '10.50.0.200']);
  });

  it("uses the first host's advertised network, although the public one works too", async () => {
    const [a, b] = [await bare(), await bare()];
    await Promise.all([a, b].map(internet.connect));
    const inner = [await internet.addVpn(a), await internet.addVpn(b)];
    await Promise.all([start(a, '--advertise', inner[0] ?? ''), start(b)]);
    await form(a, b);
    await untilAt([a, b], inner);
  });

  it.each(['input', 'output'])('fails and leaves nothing behind if UDP is dropped at %s', async (hook) => {
    const [a, b] = [await bare(), await bare()];
    const outer = await Promise.all([a, b].map(internet.connect));
    await Promise.all([start(a), start(b), firewall(b, hook, 'udp dport 7946 drop')]);
    await form(a);
    const { code, err } = await on(b, 'join', await inviteOf(a));
    expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining(`${outer[0]}:7946`) });
    expect(err).toContain('UDP');
    expect(readdirSync(join(b.dir, 'data')).filter((name) => /^(identity|store|address)/.test(name))).toEqual(
      [],
    );
    expect((await hostsAt(a)).find(({ self }) => !self)?.state).toBe('left');

    await shOn(b, 'nft flush ruleset');
    expect(await on(b, 'join', await inviteOf(a))).toMatchObject({ code: 0 });
  });

  it('names a live member behind another router, and only warns of a dead one', async () => {
    const [hub, b, c] = [await bare(), await bare(), await bare()];
    await Promise.all([
      internet.connect(hub),
      internet.putBehindNat(b, false),
      internet.putBehindNat(c, false),
    ]);
    await Promise.all([hub, b, c].map((host) => start(host)));
    await form(hub);
    const invite = await inviteOf(hub, 9);
    expect(await on(b, 'join', invite)).toMatchObject({ code: 0, err: expect.stringContaining('--site') });
    const unreached = expect.stringMatching(`\\b${b.name}\\b`);
    expect(await on(c, 'join', invite)).toMatchObject({ code: 1, err: unreached });
    expect(await on(c, 'join', invite, '--force')).toMatchObject({ code: 0, err: unreached });
    await on(c, 'leave');
    expect(existsSync(join(c.dir, 'data', 'store'))).toBe(false);

    if (b.agent) await endAgent(b.agent, 'SIGKILL');
    expect(await on(c, 'join', invite)).toMatchObject({ code: 0, err: unreached });
  });
});
