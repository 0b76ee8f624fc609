/** At a terminal, `shoal leave` asks before it causes an outage. */
import { Readable } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import { refuse, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

const losses = ['shop.test is offline without alpha'];
it.each([
  ['stays after a no', { losses }, 'n', [], false],
  ['leaves after a yes', { losses }, 'y', [], true],
  ['does not ask with --yes', { losses }, 'n', ['--yes'], true],
  ['does not ask with --json', { losses }, 'n', ['--json'], true],
  ['does not ask if nothing is lost', { losses: [] }, 'n', [], true],
  ['does not ask if the agent cannot tell', null, 'n', [], true],
])('leave %s', async (_, check, typed, flags, hasLeft) => {
  const agent = await startFakeAgent();
  onTestFinished(() => agent.close());
  agent.answers['GET /leave'] = () => (check ? { ...check, isLast: false } : refuse('NOT_FOUND', 'no route'));
  let isMember = true;
  agent.answers['POST /leave'] = () => {
    isMember = false;
    return { left: true };
  };
  const stdin = Object.assign(Readable.from([`${typed}\n`]), { isTTY: true });
  const { code, err } = await shoal(['leave', ...flags], { socket: agent.socket, isTerminal: true, stdin });
  expect([code, isMember]).toEqual([hasLeft ? 0 : 1, !hasLeft]);
  if (!hasLeft) expect(err).toContain(`warning: ${losses[0]}\nLeave anyway?`);
});
