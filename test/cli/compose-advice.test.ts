/** What `shoal compose` advises after an edited file or a failed deploy, with a fake agent. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ServiceInfo } from '../../protocol/base/contract/api.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../protocol/base/formats/labels.ts';
import { type FakeAgent, refuse, SILENCE, service, startFakeAgent, task } from './fake-agent.ts';
import { shoal } from './run.ts';

let agent: FakeAgent;
let cwd: string;

function write(more: object = {}): void {
  const web = { image: 'web', configs: ['conf'], depends_on: ['app'], ...more };
  const services = { web, app: { image: 'app' }, worker: { image: 'app' } };
  const files = { configs: { conf: { file: 'web.conf' } }, secrets: { key: { file: 'key' } } };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ name: 'shop', services, ...files }));
}

const compose = (line: string) => shoal(['compose', ...line.split(' ')], { socket: agent.socket, cwd });

beforeEach(async () => {
  agent = await startFakeAgent();
  cwd = mkdtempSync(join(tmpdir(), 'shoal-advice-'));
  writeFileSync(join(cwd, 'web.conf'), 'new');
  write();
});
afterEach(async () => {
  await agent.close();
  rmSync(cwd, { recursive: true });
});

describe('an edited file', () => {
  const ADVICE = 'send your version with `shoal compose up -d --no-deps --pull missing web`';
  const deployed = (Labels: object) => () => ({
    spec: { Name: 'shop_web', TaskTemplate: { ContainerSpec: { Image: 'web', Labels } } },
  });

  beforeEach(() => {
    agent.answers = {
      'GET /services': () => [service()],
      'GET /services/:service': deployed({}),
      'POST /deploy/plan': () => [
        { service: 'shop_web', changeList: [{ kind: 'config', names: ['shop_conf'] }] },
      ],
      'POST /exec': () => refuse('NOT_RUNNING', 'the command was asked for'),
    };
  });

  it.each(['restart web', 'exec web true'])('`%s` advises deploying that service alone', async (line) => {
    // The check of `exec` has a short timeout, which a busy machine can exceed.
    const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation(() => new AbortController().signal);
    onTestFinished(() => timeout.mockRestore());
    agent.answers['GET /tasks'] = () => [];
    expect((await compose(line)).err).toContain(`${ADVICE}\n`);
    agent.answers['GET /services/:service'] = deployed({ [BUILT_IMAGE_ID_LABEL]: 'sha256:1' });
    expect((await compose(line)).err).toContain(`${ADVICE}, which also deploys this machine's build of web`);
  });

  const withPipe = (more: object) => () => {
    execFileSync('mkfifo', [join(cwd, 'key')]);
    write(more);
  };

  it.each([
    ['nothing differs', () => (agent.answers['POST /deploy/plan'] = () => [])],
    ['the check is refused', () => (agent.answers['POST /deploy/plan'] = () => refuse('NOT_ALLOWED', 'no'))],
    ['the check hangs', () => (agent.answers['POST /deploy/plan'] = () => SILENCE)],
    ['a secret is missing', () => write({ secrets: ['key'] })],
    ['a secret is a pipe', withPipe({ secrets: ['key'] })],
    ['an env_file is a pipe', withPipe({ env_file: 'key' })],
  ])('exec goes ahead without a note if %s', async (_, prepare) => {
    prepare();
    const { err } = await compose('exec web true');
    expect(err).toBe('project shop through alpha\nshoal: the command was asked for\n');
  });
});

describe('a failed deploy', () => {
  const NAMES = ['shop_web', 'shop_app', 'shop_worker'];
  const PAUSED = { update: 'paused', progress: 'a task has failed' } as const;

  /** `changed`: the services that this deploy gives a new version. */
  async function fail(changed: string[], failing: string[], how: Partial<ServiceInfo>): Promise<string> {
    const resultOf = (name: string) => (changed.includes(name) ? 'updated' : 'unchanged');
    agent.answers = {
      'POST /deploy': () =>
        NAMES.map((id) => ({ id, service: id, result: resultOf(id), changed: [], release: '1' })),
      'GET /services': () =>
        NAMES.map((id) => service({ id, name: id, release: '1', ...(failing.includes(id) && how) })),
      'GET /tasks': () => failing.map((id) => task({ name: `${id}.1`, serviceId: id, state: 'starting' })),
    };
    const { code, err } = await compose('up -d --wait-timeout 1');
    expect(code, err).toBe(1);
    return err;
  }

  it('advises no rollback if another deploy has replaced its version', async () => {
    const err = await fail(['shop_web'], ['shop_web'], { release: '2' });
    expect(err).toContain('another command has changed it');
    expect(err).not.toContain('shoal rollback');
  });

  it.each([
    [2, 'the old version is still running'],
    [0, 'no task is running: `shoal why shop_web`'],
  ])('says what is left after a stopped update with %i running tasks', async (running, text) => {
    expect(await fail([], ['shop_web'], { update: 'paused', running })).toContain(text);
  });

  it('names every service whose update has paused', async () => {
    const err = await fail([], ['shop_app', 'shop_worker'], PAUSED);
    expect(err).toMatch(/\nfix: +shoal rollback shop_app\n.*\nand: +shoal rollback shop_worker\n/);
  });
});
