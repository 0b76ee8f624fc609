/** An agent with few file descriptors, while connections take them all. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import { createHost, endAgent, endAll, LAUNCHER, until } from '../cli/hosts.ts';
import { crowd } from './crowd.ts';

const FILES = 100;
afterAll(endAll);

it('an agent without free descriptors waits for some, and stops nothing', async () => {
  const host = await createHost('few');
  const flags = {
    ...{ name: host.name, engine: 'process:', listen: `127.0.0.1:${host.port}`, advertise: '127.0.0.1' },
    ...{ 'data-dir': join(host.dir, 'data'), 'run-dir': join(host.dir, 'run'), socket: host.socket },
    ...{ http: 'none', dns: 'none' },
  };
  const args = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]);
  const limited = ['-c', `ulimit -n ${FILES}; exec "$0" "$@"`, LAUNCHER, 'agent', ...args];
  const child = spawn('sh', limited, { stdio: 'ignore' });
  const client = createClient(host.socket);
  try {
    await until('it answers', async () => !!(await client.call('GET /ping', {})));
    await client.call('POST /init', { body: {}, deadlineMs: 120_000 });
    for (const to of [{ port: host.port, host: '127.0.0.1' }, { path: host.socket }]) {
      const all = await crowd(to, 4 * FILES, (socket) => socket.write('GET'));
      expect(all.stood).toBeGreaterThan(FILES / 4);
      all.end();
      const labels = { params: { host: host.name }, body: { set: { after: 'yes' } } };
      await until(
        'commands work again',
        async () => !!(await client.call('POST /hosts/:host/labels', labels)),
      );
    }
    expect(child.exitCode).toBeNull();
  } finally {
    await endAgent(child, 'SIGTERM');
  }
});
