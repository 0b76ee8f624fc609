/** Every command ends with an exit code of shoal and never with a stack trace, wherever its output goes. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { COMMANDS } from '../../cli/commands/index.ts';
import { createHost, deploy, endAll, type Host, LAUNCHER, on, startAgent } from './hosts.ts';
import { type Ran, shoal } from './run.ts';

/** arguments for each command */
const LINES: Record<keyof typeof COMMANDS, string> = {
  init: '',
  join: 'shoal1:AAAA',
  invite: '',
  user: '',
  leave: '',
  hosts: '',
  host: 'inspect endings',
  network: 'ls',
  context: 'ls',
  deploy: '-d -f DIR/web.yml test',
  compose: '-p test ps',
  stacks: '',
  stack: 'restore test',
  service: 'ls',
  services: '',
  ps: '',
  top: '',
  inspect: 'test_web',
  scale: '-d test_web=1',
  update: '-d test_web --env A=b',
  restart: '-d test_web.1',
  stop: '-d test_gone',
  start: '-d test_web',
  history: 'test_web',
  rollback: '-d test_web',
  rm: 'test_gone',
  job: 'ls',
  expose: '-d test_gone http://web.test',
  unexpose: 'web.test',
  access: 'ls',
  domain: 'ls',
  domains: '',
  volume: 'ls',
  recover: 'shop',
  failover: 'shop',
  backups: '',
  clone: 'shop staging',
  drill: '',
  image: 'ls',
  config: 'ls',
  secret: 'ls',
  login: '',
  logout: 'none.example',
  // With an agent it would run until Ctrl-C. Port 80000 ends it, and test/long/console has its other endings.
  console: '--port 80000',
  status: '',
  alerts: '',
  notify: 'ls',
  logs: 'test_web',
  exec: 'test_web.1 true',
  run: 'test_web echo done',
  cp: 'test_web.1:/etc/passwd DIR/copied',
  // The task lacks this port, which ends the command.
  forward: 'test_web 80',
  events: '',
  why: 'test_web',
  whatif: '--lose endings',
  dns: 'web',
  doctor: '',
  backup: 'DIR/mesh.json',
  restore: '--dry-run DIR/kept.json',
  agent: '--help',
  uninstall: '',
  version: '',
  completion: 'bash',
  __complete: '2 shoal ps',
  __connect: '',
  // A real one would stop the task that the other commands need.
  __shutdown: '--help',
};
/** commands without --json: their output is for a shell, or comes from another program */
const PLAIN = ['agent', 'completion', '__complete', '__connect', '__shutdown', 'exec'];
const rows = Object.entries(LINES);

const withJson = rows.filter(([name]) => !PLAIN.includes(name));

let host: Host;
/** Commands without an agent, by name. Some wait half a minute for one, so all run beside the other tests. */
const alone = new Map<string, Promise<Ran>>();
const argsOf = (name: string, line: string): string[] => {
  const words = line.replace('DIR', host.dir).split(' ').filter(Boolean);
  return [name, ...(PLAIN.includes(name) ? [] : ['--json']), ...words];
};

beforeAll(async () => {
  host = await createHost('endings');
  await startAgent(host);
  const made = await on(host, 'init');
  expect(made.code, made.err).toBe(0);
  const deployed = await deploy(host, 'web', 'replicated', 'echo up; exec sleep 1000');
  expect(deployed.code, deployed.err).toBe(0);
  const hasLine = async () =>
    expect(await on(host, 'logs', 'test_web')).toEqual({
      code: 0,
      out: 'test_web.1@endings | up\n',
      err: '',
    });
  await vi.waitFor(hasLine, { timeout: 60_000 });
  await on(host, 'backup', join(host.dir, 'kept.json'));
  for (const [name, line] of withJson)
    alone.set(name, shoal(argsOf(name, line), { socket: join(host.dir, 'none.sock') }));
});
afterAll(endAll);

function expectOnlyJson(name: string, { code, out, err }: Ran): void {
  expect([0, 1, 2]).toContain(code);
  const documents = out
    .split('\n')
    .filter(Boolean)
    .map((text) => JSON.parse(text));
  // The log may be empty, since an earlier command has replaced the task.
  expect(documents.length > 0 || err !== '' || name === 'logs').toBe(true);
}

describe('with an agent and --json a command prints only JSON:', () => {
  it.each(withJson)('%s', async (name, line) =>
    expectOnlyJson(name, await shoal(argsOf(name, line), { socket: host.socket })),
  );
});

describe.each([
  ['nobody reads its output', '| true'],
  ['its output goes to a full disk', '> /dev/full'],
])('a command ends without a stack trace when %s:', (_, to) => {
  it.each(rows)('%s', (name, line) => {
    const script = `{ "$0" "$@"; echo "code $?" >&2; } ${to}`;
    const env = { ...process.env, SHOAL_SOCKET: host.socket };
    const { stderr } = spawnSync('sh', ['-c', script, LAUNCHER, ...argsOf(name, line)], {
      encoding: 'utf8',
      env,
    });
    expect(stderr).toMatch(/^code ([012]|141)$/m);
    expect(stderr).not.toMatch(/^\s+at |node:internal/m);
  });
});

describe('with no agent and --json a command prints only JSON:', () => {
  it.each(withJson)('%s', async (name) => expectOnlyJson(name, await alone.get(name)!));
});
