/** Logs that an engine cannot read or breaks off. A mock server answers as Docker engines do. */
import { createServer, type ServerResponse } from 'node:http';
import { afterEach, describe, expect, test } from 'vitest';
import { openEngine } from '../../agent/drivers/engine/engine.ts';
import { HOST, KINDS, MESH, plan, QUICK } from './beds.ts';
import { raiseDockerd, type TestDockerd } from './dockerd.ts';
import { isInventory, record, started } from './record.ts';

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

const owner = { mesh: () => MESH, host: HOST };

/** Returns the lines before the error, and the error. */
async function readLog(url: string): Promise<{ lines: string[]; error: string }> {
  const engine = openEngine(url, owner);
  const lines: string[] = [];
  try {
    const signal = AbortSignal.timeout(600_000);
    for await (const { line } of engine.logs('web.1', { follow: false, signal })) lines.push(line);
    return { lines, error: '' };
  } catch (error) {
    return { lines, error: error instanceof Error ? error.message : String(error) };
  } finally {
    await engine.close();
  }
}

/** Starts a mock engine with one container, whose log `answer` provides. */
async function engineWith(driver: string, answer: (response: ServerResponse) => void): Promise<string> {
  const shown = {
    Id: 'abc',
    Name: '/web.1',
    Image: 'sha256:1',
    State: { Status: 'running', ExitCode: 0, OOMKilled: false, FinishedAt: '0001-01-01T00:00:00Z' },
    Config: {
      Labels: {
        'shoal.mesh': MESH,
        'shoal.host': HOST,
        'shoal.claim': 'web.1|1',
        'shoal.container': 'web.1',
      },
    },
    HostConfig: { PortBindings: {}, LogConfig: { Type: driver } },
    NetworkSettings: { Networks: {}, Ports: {} },
  };
  const server = createServer(({ url = '' }, response) => {
    if (/^\/containers\/abc\/logs/.test(url)) return answer(response);
    response.setHeader('Content-Type', 'application/json').end(JSON.stringify(shown));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closers.push(() => server.close());
  const address = server.address();
  return `tcp://127.0.0.1:${typeof address === 'object' ? address?.port : ''}`;
}

const line = (text: string): Buffer =>
  Buffer.concat([Buffer.from([1, 0, 0, 0, 0, 0, 0, text.length + 1]), Buffer.from(`${text}\n`)]);

test('an answer that is cut off between two lines is an error, and not the end', async () => {
  const url = await engineWith('json-file', (response) => {
    response.write(line('one'), () => setTimeout(() => response.destroy(), 50));
  });
  expect(await readLog(url)).toEqual({
    lines: ['one'],
    error: "the engine's response was interrupted",
  });
});

test('a log driver that keeps nothing is named, with what to do', async () => {
  const url = await engineWith('syslog', (response) => {
    response.writeHead(501, { 'Content-Type': 'application/json' });
    response.end('{"message":"configured logging driver does not support reading"}');
  });
  const { lines, error } = await readLog(url);
  expect(lines).toEqual([]);
  expect(error).toMatch(/^Docker's log driver "syslog" keeps no logs .*"log-driver" to "local".* --force$/);
});

const docker = KINDS.find(({ kind }) => kind === 'docker');

describe.skipIf(docker?.without)('a real engine', () => {
  const logWith = async (driver: string) => {
    const daemon: TestDockerd = await raiseDockerd();
    closers.push(daemon.close);
    await daemon.stop();
    await daemon.start([`--log-driver=${driver}`]);
    const engine = openEngine(daemon.url, owner, { timing: QUICK });
    closers.push(engine.close);
    const seen = record(engine);
    await seen.until('inventory', isInventory);
    engine.perform({ op: 'start', container: plan('web.1', 'echo one; exec sleep 1000') });
    await seen.until('start', started('web.1'));
    return readLog(daemon.url);
  };

  test('with the log driver `none` says that it keeps no logs', async () => {
    expect((await logWith('none')).error).toMatch(/^Docker's log driver "none" keeps no logs/);
  });

  test('with the log driver `local` returns the log', async () => {
    expect((await logWith('local')).error).toBe('');
  });
});
