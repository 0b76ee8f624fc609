/** What `shoal compose` and `shoal cp` do about the volumes of services that are left out or stopped. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { stoppedMessage } from '../../protocol/base/words/stopped.ts';
import { type FakeAgent, refuse, service, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

let agent: FakeAgent;
let cwd: string;

beforeEach(async () => {
  agent = await startFakeAgent({
    'GET /services': () => [],
    'GET /tasks': () => [],
    'POST /deploy': () => [],
  });
  cwd = mkdtempSync(join(tmpdir(), 'shoal-volumes-'));
});
afterEach(async () => {
  await agent.close();
  rmSync(cwd, { recursive: true });
});

function run(line: string, profiles: string[] = []) {
  const a = { image: 'a', volumes: ['u:/u', 'own:/own', '/anonymous'], deploy: { replicas: 2 } };
  const b = { image: 'b', volumes: ['u:/u:ro', '/anonymous'], profiles };
  const file = { name: 'shop', services: { a, b }, volumes: { u: {}, own: {} } };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify(file));
  return shoal(line.split(' '), { socket: agent.socket, cwd, env: { HOME: cwd } });
}

it.each([
  ['dump.rdb a:/u/dump.rdb', "'cat > PATH' < FILE"],
  ['a:/u/dump.rdb .', "'cat PATH' > FILE"],
])('`compose cp %s` advises a command that leaves a stopped service stopped', async (paths, pipe) => {
  agent.answers['GET /services'] = () => [service({ name: 'shop_a', stack: 'shop', stopped: 'stopped' })];
  const { code, err } = await run(`compose cp ${paths}`);
  expect(code).toBe(1);
  expect(err).toContain(`\`shoal compose run -T --no-deps --entrypoint sh a -c ${pipe}\``);
});

it.each([
  ['compose.yaml shop_a:/u/', "`shoal run -i --entrypoint sh shop_a -- -c 'cat > PATH' < FILE`"],
  ['shop_a.1:/u/dump.rdb .', "`shoal run --entrypoint sh shop_a -- -c 'cat PATH' > FILE`"],
])('`cp %s` advises a command that leaves a stopped service stopped', async (paths, advice) => {
  agent.answers['POST /copy'] = () => refuse('NOT_RUNNING', stoppedMessage('shop_a'), 'service-stopped');
  expect(await run(`cp ${paths}`)).toMatchObject({ code: 1, err: expect.stringContaining(advice) });
});
