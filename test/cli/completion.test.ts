/** Completions of half-typed command lines, and the script for bash in a real bash. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { type FakeAgent, host, service, startFakeAgent, task } from './fake-agent.ts';
import { LAUNCHER } from './hosts.ts';
import { shoal } from './run.ts';

let agent: FakeAgent;

beforeAll(async () => {
  agent = await startFakeAgent({
    'GET /services': () => [service({ name: 'shop_web' }), service({ name: 'shop_db', stack: 'shop' })],
    'GET /tasks': () => [task({ name: 'shop_web.1' })],
    'GET /volumes': () => [{ name: 'shop_data' }],
    'GET /hosts': () => [host({ name: 'alpha' }), host({ name: 'beta' })],
  });
});

afterAll(() => agent.close());

const cases: [string[], string[]][] = [
  [['dep'], ['deploy']],
  [['com'], ['completion', 'compose']],
  [['deploy', '--de'], ['--detach']],
  [
    ['--json', 'sta'],
    ['stack', 'stacks', 'start', 'status'],
  ],
  [['host', 'dr'], ['drain']],
  [
    ['dns', 's'],
    ['setup', 'shop', 'shop_db', 'shop_web', 'shop_web.1'],
  ],
  [['dns', 'setup', '--re'], ['--remove']],
  [
    ['host', 'drain', ''],
    ['alpha', 'beta'],
  ],
  [
    ['logs', '-f', 'shop_'],
    ['shop_db', 'shop_web'],
  ],
  [['rm', 'shop_web', 'shop_d'], ['shop_db']],
  [
    ['why', 'shop_web'],
    ['shop_web', 'shop_web.1'],
  ],
  [['volume', 'rm', 'shop_'], ['shop_data']],
  [
    ['volume', 'use', 'shop_data', ''],
    ['alpha', 'beta'],
  ],
  [['logs', '--tail', ''], []],
  [['deploy', '-f', ''], []],
  [['frobnicate', ''], []],
  [
    ['ps', 'shop_web', ''],
    ['alpha', 'beta', 'shop', 'shop_db', 'shop_web'],
  ],
  [
    ['logs', '--host', ''],
    ['alpha', 'beta'],
  ],
  [['rm', '--stack', ''], ['shop']],
];
it.each(cases)('%j is completed to %j', async (words, expected) => {
  // The command waits only briefly for names, which a busy machine can exceed.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const { code, out } = await shoal(['__complete', '--', ...words], { socket: agent.socket });
  expect({ code, found: out.split('\n').filter((line) => line !== '') }).toEqual({
    code: 0,
    found: expected,
  });
});

it('completion works without an agent, but then knows no names', async () => {
  const ran = await shoal(['__complete', '--', 'logs', ''], { socket: '/nowhere/agent.sock' });
  expect(ran).toEqual({ code: 0, out: '', err: '' });
});

it('the command for completion is not in the help', async () => {
  expect((await shoal(['--help'])).out).not.toContain('__complete');
});

it('completion works in bash', () => {
  const bin = mkdtempSync(join(tmpdir(), 'shoal-bin-'));
  try {
    symlinkSync(LAUNCHER, join(bin, 'shoal'));
    const script =
      // biome-ignore lint/suspicious/noTemplateCurlyInString: bash expands it
      'source <(shoal completion bash); COMP_WORDS=(shoal roll); COMP_CWORD=1; _shoal; echo "${COMPREPLY[@]}"';
    const env = { PATH: `${bin}:${dirname(process.execPath)}:/usr/bin:/bin`, HOME: bin };
    expect(execFileSync('bash', ['-c', script], { env, encoding: 'utf8' })).toBe('rollback\n');
  } finally {
    rmSync(bin, { recursive: true });
  }
});
