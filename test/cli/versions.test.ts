/** What the command line says about the versions of a service. */
import { expect, it, onTestFinished } from 'vitest';
import { service, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

it('names a stopped update, and both numbers of a version that a service has returned to', async () => {
  const agent = await startFakeAgent();
  onTestFinished(() => agent.close());
  const ask = async (...args: string[]) => (await shoal(args, { socket: agent.socket })).out;
  agent.answers['GET /services'] = () => [service({ update: 'paused' })];
  agent.answers['GET /services/:service/history'] = () => [
    { number: 5, at: null, by: null, image: 'web:1', changes: [], current: true, returnsTo: 3 },
  ];
  expect(await ask('services')).toContain('the update has stopped');
  expect(await ask('history', 'shop_web')).toContain('back to version 3, now numbered 5');
});
