/**
 * When the hosts of a context are gone, each command says how to reach the other operator hosts of the mesh.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { PUBLIC_ADDRESS_LABEL } from '../../protocol/base/formats/labels.ts';
import { type FakeAgent, host, refuse, startFakeAgent } from './fake-agent.ts';
import { LAUNCHER } from './hosts.ts';
import { shoal } from './run.ts';
import { type Sshd, startSshd, withoutSshd } from './sshd.ts';

const COMMANDS = ['ps', 'status', 'invite', 'forward db 0:1', 'host upgrade --all', 'console'];
const adding = (address: string): string => `\`shoal context add ssh://${userInfo().username}@${address}\``;

describe.skipIf(withoutSshd)('a laptop that knows only the first host', () => {
  const homes = mkdtempSync(join(tmpdir(), 'shoal-stranded-'));
  const first = host({ name: 'first' });
  const joined = (name: string, address: string, more = {}) => host({ name, address, self: false, ...more });
  let agent: FakeAgent;
  let sshd: Sshd;

  const laptop = (name: string, line: string) =>
    shoal(line.split(' '), { env: { ...sshd.env, HOME: join(homes, name) } });
  const setMesh = (mesh: string | null): void => {
    agent.answers['GET /ping'] = () => ({ host: 'first', mesh, version: '0.9.0' });
  };

  beforeAll(async () => {
    agent = await startFakeAgent({ 'GET /hosts': () => [first], 'GET /volumes': () => [] });
    sshd = await startSshd({ PATH: `${dirname(LAUNCHER)}:/usr/bin:/bin`, SHOAL_SOCKET: agent.socket });
    for (const name of ['idle', 'used']) await laptop(name, `context add ${sshd.address}`);
    agent.answers['GET /hosts'] = () => [
      first,
      joined('second', '127.0.0.2'),
      joined('third', '127.0.0.3', { labels: { [PUBLIC_ADDRESS_LABEL]: '127.0.0.33' } }),
      joined('worker', '127.0.0.4', { confirmed: {} }),
      joined('former', '127.0.0.5', { state: 'left' }),
    ];
    agent.freshness.hosts.push({ name: 'second', id: 'second', state: 'alive', heardMsAgo: 0 });
    await laptop('used', 'volume ls');
    await laptop('late', `context add ${sshd.address}`);
    setMesh(null);
  });

  afterAll(async () => {
    await Promise.all([sshd?.close(), agent?.close()]);
    rmSync(homes, { recursive: true });
  });

  it.each(COMMANDS)('is told the other operators by `%s`, which logs in to none of them', async (line) => {
    const before = { runs: sshd.connections(), logins: sshd.logins() };
    const { code, err } = await laptop('used', line);
    expect(code).toBe(1);
    expect(err).toContain(`${adding('127.0.0.2')} for second`);
    expect(err).toContain(`${adding('127.0.0.33')} for third`);
    expect(err).not.toMatch(/worker|former|shoal init/);
    expect(sshd.logins() - before.logins).toBe(1);
    // ssh reads its settings, connects, and ends the login.
    expect(sshd.connections() - before.runs).toBeLessThanOrEqual(3);
  });

  it('learns them from `context add` too, and has a next step without them', async () => {
    expect((await laptop('late', 'ps')).err).toContain(adding('127.0.0.2'));
    expect((await laptop('idle', 'ps')).err).toContain('`shoal context add ssh://USER@HOST`');
  });

  it('asks once for each change of the members, and forgets nothing when that is refused', async () => {
    setMesh('m');
    const listHosts = vi.fn(() => refuse('INTERNAL', 'broken'));
    agent.answers['GET /hosts'] = listHosts;
    await laptop('used', 'volume ls');
    listHosts.mockClear();
    agent.freshness.hosts.pop();
    for (const _ of [1, 2]) expect(await laptop('used', 'volume ls')).toMatchObject({ code: 0 });
    expect(listHosts).toHaveBeenCalledOnce();
    await agent.close();
    expect((await laptop('used', 'ps')).err).toContain(adding('127.0.0.2'));
  });
});
