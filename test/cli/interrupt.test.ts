/** Tests the warning that a command prints when Ctrl-C comes before the agent has answered. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { MAY_HAVE_ACTED } from '../../cli/base/process/interrupt.ts';
import { type Answers, SILENCE, startFakeAgent } from './fake-agent.ts';
import { LAUNCHER } from './hosts.ts';

const FILE = 'services: { web: { image: busybox } }';
/** A file of this size is stored by a request of its own. */
const LARGE_FILE = `services: { web: { image: busybox, command: [${'long '.repeat(120_000)}] } }`;
const DEPLOYED = [{ service: 'shop_web', id: 's1', result: 'created', changed: [] }];

/** Runs a command, and presses Ctrl-C once it has sent the request `at`. */
async function interrupt(line: string, at: keyof Answers, answers: Answers = {}, file = FILE) {
  const agent = await startFakeAgent(answers);
  onTestFinished(agent.close);
  const child = spawn(LAUNCHER, ['--socket', agent.socket, ...line.split(' ')]);
  agent.answers[at] = () => {
    child.kill('SIGINT');
    return SILENCE;
  };
  child.stdin.end(file);
  const [err, [code, signal]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  return { err, end: code ?? signal };
}

it.each([
  ['the order', 'POST /deploy', {}],
  ['a later request', 'POST /stacks/:stack/config', { 'POST /deploy': () => DEPLOYED }],
] as const)('a deploy that is interrupted in %s says that it may have acted', async (_, at, answers) => {
  expect(await interrupt('deploy --json -f - shop', at, answers, LARGE_FILE)).toEqual({
    err: `${MAY_HAVE_ACTED}\n`,
    end: 'SIGINT',
  });
});

it('an operation that has no id yet says so too', async () => {
  expect(await interrupt('stack restore shop', 'POST /stacks/:stack/restore')).toEqual({
    err: `${MAY_HAVE_ACTED}\n`,
    end: 130,
  });
});

it('a restore of a volume says so too', async () => {
  const { err } = await interrupt('volume restore shop_db', 'POST /volume-data');
  expect(err).toBe(`${MAY_HAVE_ACTED}\n`);
});

it('a wait says only that the change goes on', async () => {
  const answers = { 'POST /deploy': () => DEPLOYED, 'GET /tasks': () => SILENCE };
  expect(await interrupt('deploy -f - shop', 'GET /services', answers)).toEqual({
    err: expect.stringMatching(/^stopped waiting; the change continues: .*\n$/),
    end: 130,
  });
});

it.each([
  ['deploy --dry-run -f - shop', 'POST /deploy/plan'],
  ['domains zone take shop.test', 'POST /domains/:name/take'],
] as const)('`%s` says nothing while it only asks', async (line, at) => {
  expect(await interrupt(line, at)).toEqual({
    err: '',
    end: 'SIGINT',
  });
});
