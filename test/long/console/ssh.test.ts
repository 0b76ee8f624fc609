/** `shoal console` reaches real agents by ssh, and finds the other hosts in the context. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { rememberHost } from '../../../cli/connection/contexts/store.ts';
import { createHost, deploy, endAll, inviteOf, LAUNCHER, on, startAgent } from '../../cli/hosts.ts';
import { type Sshd, startSshd, withoutSshd } from '../../cli/sshd.ts';
import { type RunningConsole, startConsole } from '../../console/harness.ts';
import { readyTab } from '../../console/tab.ts';

describe.skipIf(withoutSshd)('the console by ssh', () => {
  const HOME = mkdtempSync(join(tmpdir(), 'shoal-console-'));
  const servers: Sshd[] = [];
  const consoles: RunningConsole[] = [];
  let mesh: string;
  let firstPid: number;

  const serve = async (...used: Sshd[]): Promise<RunningConsole> => {
    const flags = used.flatMap(({ address }) => ['-H', address]);
    consoles.push(await startConsole(flags, { HOME, PATH: `${HOME}:/usr/bin:/bin` }));
    return consoles.at(-1)!;
  };

  beforeAll(async () => {
    const [h1, h2] = [await createHost('h1'), await createHost('h2')];
    firstPid = (await Promise.all([startAgent(h1), startAgent(h2)]))[0].pid!;
    mesh = JSON.parse((await on(h1, 'init', '--json')).out).data.mesh;
    await on(h2, 'join', await inviteOf(h1));
    await deploy(h1, 'web', 'replicated', 'exec sleep 600');
    for (const { socket } of [h1, h2])
      servers.push(await startSshd({ PATH: `${dirname(LAUNCHER)}:/usr/bin:/bin`, SHOAL_SOCKET: socket }));
    // Each server has a client of its own, so this one chooses by the port.
    const clients = servers.map(({ address, env }) => `*" ${new URL(address).port} "*) PATH=${env.PATH};;`);
    const script = `#!/bin/sh\ncase "$*" in ${clients.join(' ')} *) exit 255;; esac\nexec ssh "$@"\n`;
    writeFileSync(join(HOME, 'ssh'), script, { mode: 0o755 });
  });

  afterAll(async () => {
    await Promise.all([...consoles, ...servers].map((one) => one.close()));
    await endAll();
    rmSync(HOME, { recursive: true });
  });

  test('names the host that it would change to, and ends with 0 at Ctrl-C', async () => {
    const both = await serve(...servers);
    await expect.poll(both.told).toContain('h2');
    await readyTab(both.url);
    both.process.kill('SIGINT');
    expect(await once(both.process, 'exit')).toEqual([0, null]);
  });

  test('passes on shells and changes, and leaves a host that hangs for one of the context', async () => {
    for (const { address } of servers) rememberHost({ HOME }, mesh, address);
    const tab = await readyTab((await serve(servers[0]!)).url);
    const request = { target: 'test_web.1', command: ['sh', '-c', 'exit 7'] };
    expect(await tab.ask({ type: 'shell', request })).toMatchObject({ type: 'end', value: 7 });
    process.kill(firstPid, 'SIGSTOP');
    try {
      await expect.poll(tab.link).toMatchObject({ status: 'up', host: 'h2' });
      const input = { params: { service: 'test_web' }, body: { replicas: 2 } };
      expect(await tab.ask({ type: 'call', route: 'POST /services/:service/scale', input })).toMatchObject({
        value: { data: { desired: 2 }, freshness: { host: 'h2' } },
      });
    } finally {
      process.kill(firstPid, 'SIGCONT');
    }
  });
});
