/** What `shoal volume prune` asks the agent to delete. */
import { expect, it, onTestFinished } from 'vitest';
import { startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

it('passes over a deleted volume of which only a removed host has a copy', async () => {
  const volume = (name: string, state: string) => ({
    name,
    services: [],
    copies: [{ state, isUsed: false }],
  });
  const agent = await startFakeAgent({
    'GET /volumes': () => [volume('gone', 'left'), volume('old', 'alive')],
    'DELETE /volumes/:volume': () => ({ removed: 'old', hosts: ['h1'] }),
  });
  onTestFinished(agent.close);
  const pruned = await shoal(['volume', 'prune', '--yes'], { socket: agent.socket });
  expect(pruned).toMatchObject({ code: 0, out: 'deleted old on h1\n' });
});
