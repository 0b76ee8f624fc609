/** An exiting agent leaves no command with half of its input, even if no process outlives it (rule D13). */
import { expect, it } from 'vitest';
import { run } from '../hosts/run.ts';

const GUARD = new URL('../../agent/drivers/engine/input-guard.ts', import.meta.url).href;

/** The killer prints the id of its parent to the file `$0`, which is read while the agent exits. */
const agent = (ending: string): string => `
  import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
  import { tmpdir } from 'node:os';
  import { PassThrough } from 'node:stream';
  import { killOnBrokenStdin } from '${GUARD}';
  const folder = mkdtempSync(tmpdir() + '/shoal-guard-');
  const file = folder + '/killers';
  const input = await killOnBrokenStdin(new PassThrough(), ['sh', '-c', 'echo $PPID >>"$0"', file]);
  process.on('exit', () => {
    const killers = existsSync(file) ? readFileSync(file, 'utf8').split('\\n') : [];
    console.log(killers.includes(String(process.pid)) ? 'killed' : 'left');
    rmSync(folder, { recursive: true, maxRetries: 3 });
  });
  ${ending};
  process.exit();`;

it.each([
  ['input.close()', 'killed'],
  ['throw new Error("a crash")', 'killed'],
  ['input.release()', 'left'],
])('after %s, the exiting agent has %s the command', async (ending, outcome) => {
  const { stdout } = await run([process.execPath, '--input-type=module', '-e', agent(ending)]);
  expect(stdout.trim()).toBe(outcome);
});
