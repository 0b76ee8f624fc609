/**
 * The agent's changes to its host's network, for containers that resolve names. Needs root for a network of
 * its own.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { initMesh, makeInvite } from '../../agent/base/keys/membership-files.ts';
import { createNodeCrypto } from '../../agent/base/keys/node-crypto.ts';
import { createClient } from '../../cli/connection/client/client.ts';
import { createHost, endAgent, endAll, LAUNCHER, on, until } from './hosts.ts';

const ALONE = ['--net', 'sh', '-c', 'ip link set lo up && exec "$0" "$@"'];
const canBeAlone = spawnSync('unshare', [...ALONE, 'iptables', '-S']).status === 0;
afterAll(endAll);

/** An invite to a mesh without any running member. */
const inviteToNobody = (dir: string): string => {
  const identity = initMesh(dir, Date.now());
  const options = {
    role: 'operator' as const,
    lifetimeMs: 60_000,
    addresses: ['127.0.0.1:9'],
    wall: Date.now(),
  };
  return makeInvite(identity, createNodeCrypto(identity.signing.seed), options).text;
};

it.skipIf(!canBeAlone)(
  'a failed join undoes its changes to the network, and `leave` removes old ones',
  async () => {
    const host = await createHost('traces');
    const flags = {
      ...{ name: host.name, engine: 'process:', listen: `127.0.0.1:${host.port}`, advertise: '127.0.0.1' },
      ...{ 'data-dir': join(host.dir, 'data'), 'run-dir': join(host.dir, 'run'), socket: host.socket },
      http: 'none',
    };
    const args = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]);
    const agent = spawn('unshare', [...ALONE, LAUNCHER, 'agent', ...args], { stdio: 'ignore' });
    const inside = (...command: string[]): string =>
      execFileSync('nsenter', ['--net', `--target=${agent.pid}`, ...command], { encoding: 'utf8' });
    const traces = (): string[] =>
      `${inside('ip', '-brief', 'address')}${inside('iptables', '-S')}`.match(/169\.254\.20\.10\S*/g) ?? [];
    try {
      await until('it answers', async () => !!(await createClient(host.socket).call('GET /ping', {})));
      const joining = on(host, 'join', inviteToNobody(join(host.dir, 'other')));
      // These are the address, two rules in INPUT and four in OUTPUT.
      await expect.poll(traces).toHaveLength(7);
      expect(await joining).toMatchObject({ code: 1, err: expect.stringContaining('not joined') });
      expect(traces()).toEqual([]);
      inside('ip', 'address', 'add', '169.254.20.10/32', 'dev', 'lo');
      expect(await on(host, 'leave')).toMatchObject({ code: 0 });
      expect(traces()).toEqual([]);
    } finally {
      await endAgent(agent, 'SIGTERM');
    }
  },
);
