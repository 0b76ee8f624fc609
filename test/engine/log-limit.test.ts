/** The limit for logs (rule N21), before a connection that merges log settings as Docker does. */

import { expect, test } from 'vitest';
import type { DockerApi } from '../../agent/drivers/engine/docker/connection.ts';
import { defaultLogLimit } from '../../agent/drivers/engine/docker/log-limit.ts';
import { answering } from './requests.ts';

const config = (Type: string, Config: Record<string, string> = {}) => ({ Type, Config });
type LogConfig = ReturnType<typeof config>;
const LIMIT = config('json-file', { 'max-size': '10m', 'max-file': '3' });

function engineWith(defaults: LogConfig) {
  const engine = { defaults, images: ['', 'web'], probes: 0, probe: null as LogConfig | null };
  function merged(body: unknown): LogConfig {
    const asked: LogConfig = Object(body).HostConfig.LogConfig ?? config('');
    const Type = asked.Type || engine.defaults.Type;
    return config(Type, { ...(Type === engine.defaults.Type && engine.defaults.Config), ...asked.Config });
  }
  const connection: DockerApi = {
    call: answering(({ method, body }) => {
      if (method === 'DELETE') engine.probe = null;
      if (method === 'POST') {
        if (engine.probe) throw new Error('the name is taken');
        if (!engine.images.includes(Object(body).Image)) throw new Error('no such image');
        engine.probe = merged(body);
        engine.probes += 1;
      }
      return { HostConfig: { LogConfig: engine.probe } };
    }),
    open: () => expect.unreachable(),
    hijack: () => expect.unreachable(),
    close: () => undefined,
  };
  const { limit, learn } = defaultLogLimit(connection, 'probe', 1_000);
  const create = async (LogConfig?: LogConfig) =>
    merged(await limit({ Image: 'web', HostConfig: { LogConfig } }));
  return { engine, create, learn };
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

test('the settings are read once for each start of the engine, and no probe is left', async () => {
  const { engine, create, learn } = engineWith(JSON_FILE);
  await Promise.all([learn(), create(), create(SMALL), create(JSON_FILE)]);
  expect(engine).toMatchObject({ probes: 1, probe: null });
  engine.defaults = SMALL;
  void learn();
  expect(await create()).toEqual(SMALL);
  expect(engine).toMatchObject({ probes: 2, probe: null });
});

test('the probe of a killed agent does not count', async () => {
  const { engine, create } = engineWith(JSON_FILE);
  engine.probe = SMALL;
  expect(await create()).toEqual(LIMIT);
});

test("an engine that needs an image is asked with the task's, and again after a failure", async () => {
  const { engine, create, learn } = engineWith(JSON_FILE);
  engine.images = [];
  await learn();
  await expect(create()).rejects.toThrow('no such image');
  engine.images = ['web'];
  expect(await Promise.all([create(), create()])).toEqual([LIMIT, LIMIT]);
  expect(engine.probes).toBe(1);
});
