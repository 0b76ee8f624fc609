/** `shoal failover` shows the notes of its plan and of its result. */
import { expect, it, onTestFinished } from 'vitest';
import { startFakeAgent } from '../../cli/fake-agent.ts';
import { shoal } from '../../cli/run.ts';

it('an undo shows each note once, also one that its plan lacked', async () => {
  const plan = { volumes: [], setAside: [], cost: 'shop goes back', danger: null, notes: ['planned'] };
  const agent = await startFakeAgent({
    'GET /failovers/:stack/plan': () => plan,
    'POST /failovers/:stack': () => ({ ...plan, notes: ['planned', 'not written'] }),
  });
  onTestFinished(agent.close);
  const { code, err } = await shoal(['failover', 'shop', '--undo', '--yes', '--detach'], {
    socket: agent.socket,
  });
  expect([code, err.match(/^note: .*/gm)]).toEqual([0, ['note: planned', 'note: not written']]);
});
