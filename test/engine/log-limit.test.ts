/** The limit for logs (rule N21), before a connection that merges log settings as Docker does. */

import { expect, test } from 'vitest';
import type { Connection } from '../../agent/drivers/engine/docker/connection.ts';
import { logLimiter } from '../../agent/drivers/engine/docker/log-limit.ts';
import { answering } from './requests.ts';

const config = (Type: string, Config: Record<string, string> = {}) => ({ Type, Config });
type LogConfig = ReturnType<typeof config>;
const LIMIT = config('json-file', { 'max-size': '10m', 'max-file': '3' });

function engineWith(first: LogConfig, Status = 'created') {
  const engine = { defaults: first, creates: 0, held: null as LogConfig | null };
  const connection: Connection = {
    call: answering(({ method }) => {
      if (method === 'DELETE') engine.held = null;
      return JSON.parse(JSON.stringify({ State: { Status }, HostConfig: { LogConfig: engine.held } }));
    }),
    open: () => expect.unreachable(),
    hijack: () => expect.unreachable(),
    close: () => undefined,
  };
  const limiter = logLimiter(connection, 1_000);
  async function create(LogConfig?: LogConfig): Promise<LogConfig | null> {
    engine.held = null;
    await limiter.create('web', { HostConfig: { LogConfig } }, async (body) => {
      expect(engine.held, 'the name is taken').toBeNull();
      const asked: LogConfig = Object(body['HostConfig']).LogConfig ?? config('');
      const Type = asked.Type || engine.defaults.Type;
      engine.held = config(Type, {
        ...(Type === engine.defaults.Type && engine.defaults.Config),
        ...asked.Config,
      });
      engine.creates += 1;
      return 'id';
    });
    return engine.held;
  }
  return { engine, create, forget: limiter.forget };
}

const JSON_FILE = config('json-file');
const SMALL = config('json-file', { 'max-size': '1m' });

test.each([
  ['nobody sets a limit', JSON_FILE, undefined, LIMIT],
  ['the service names the driver only', config('journald'), JSON_FILE, LIMIT],
  [
    'the service sets no size',
    JSON_FILE,
    config('', { 'max-file': '5', tag: 'a' }),
    config('json-file', { 'max-size': '10m', 'max-file': '5', tag: 'a' }),
  ],
  ['the service sets a limit', JSON_FILE, SMALL, SMALL],
  ['the engine sets a limit', SMALL, JSON_FILE, SMALL],
  ['the engine has another driver', config('journald'), undefined, config('journald')],
  ['the service has another driver', JSON_FILE, config('local'), config('local')],
])('the log settings are right if %s', async (_, defaults, asked, expected) => {
  const { create } = engineWith(defaults);
  expect([await create(asked), await create(asked)]).toEqual([expected, expected]);
});

test('only the first container is created twice, and new settings of a restarted engine apply', async () => {
  const { engine, create, forget } = engineWith(JSON_FILE);
  for (let count = 0; count < 3; count += 1) await create();
  expect(engine.creates).toBe(4);
  engine.defaults = SMALL;
  forget();
  expect(await create()).toEqual(SMALL);
});

test('a container that already runs is not replaced', async () => {
  expect(await engineWith(JSON_FILE, 'running').create()).toEqual(JSON_FILE);
});
