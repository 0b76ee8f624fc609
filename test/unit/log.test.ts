import { Writable } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createLog } from '../../agent/base/system/log.ts';

const terminal = (write: (text: string) => Error | null): NodeJS.WriteStream =>
  Object.assign(new Writable({ write: (bytes, _, done) => done(write(String(bytes))) }), {
    isTTY: true,
  }) as unknown as NodeJS.WriteStream;

it('a log on a terminal has no control characters of foreign texts, but keeps the lines of a stack trace', () => {
  let said = '';
  const out = terminal((text) => {
    said += text;
    return null;
  });
  createLog('info', 'h1', out)('warn', 'a \x1b[2Jname', { error: 'Error: x\n    at y', host: 'h\x07' });
  expect(said.slice('12:00:00 '.length)).toBe('warn: a  [2Jname (error Error: x\n    at y, host h )\n');
});

it('a closed terminal does not end the agent', async () => {
  const log = createLog(
    'info',
    'h1',
    terminal(() => new Error('EIO')),
  );
  log('info', 'one');
  await turn();
  log('info', 'two');
  await turn();
});
