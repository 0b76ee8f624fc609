/** How the command line waits for the backup before a release (rule G14). */
import { expect, it, onTestFinished } from 'vitest';
import { failure } from '../../protocol/base/failures/errors.ts';
import { service, startFakeAgent, WRITTEN } from './fake-agent.ts';
import { shoal } from './run.ts';

it('gives up after --timeout, and does not send the release again', async () => {
  const agent = await startFakeAgent({
    'POST /services/:service/update': () => ({ error: failure('BUSY', 'back up first', 'backup-first') }),
    'GET /services/:service': () => service(),
    'POST /backups/:name/before-release': (_, response) => {
      const beat = setInterval(() => response.write('{"progress":["shop: running"]}\n'), 100);
      response.on('close', () => clearInterval(beat));
      return WRITTEN;
    },
  });
  onTestFinished(() => agent.close());
  const words = ['update', 'shop_web', '--image', 'web:2', '--detach', '--timeout', '1s'];
  const { code, err } = await shoal(words, { socket: agent.socket });
  expect(code).toBe(1);
  expect(err).toMatch(/the backup of shop took longer than the timeout.*shop is unchanged/);
  expect(agent.asked.filter(({ path }) => path.endsWith('/update'))).toHaveLength(1);
});
