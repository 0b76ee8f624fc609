/** Wrong command lines, help texts, and agents that are missing, slow or another program. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SUBCOMMANDS } from '../../cli/commands/compose/index.ts';
import { COMMANDS, LISTED_COMMANDS } from '../../cli/commands/index.ts';
import { createClient } from '../../cli/connection/client/client.ts';
import { DEFAULT_SOCKET, howToStart } from '../../cli/connection/client/no-agent.ts';
import { type FakeAgent, SILENCE, startFakeAgent, WRITTEN } from './fake-agent.ts';
import { shoal } from './run.ts';

describe('a wrong command line gives one line and exit code 2', () => {
  const cases: [string[], string][] = [
    [['depoy'], 'no such command: depoy; did you mean deploy?'],
    [['help', 'depoy'], 'no such command: depoy; did you mean deploy?'],
    [['frobnicate'], 'no such command: frobnicate; `shoal --help` lists them'],
    [['kill', 'web'], 'no such command: kill; in shoal, use `shoal stop`'],
    [['export', 'shop'], 'no such command: export; in shoal, use `shoal stack config STACK`'],
    [['upgrade'], 'no such command: upgrade; in shoal, use `shoal host upgrade`'],
    [['stat'], 'no such command: stat; `shoal --help` lists them'],
    [['host', 'drian', 'a'], 'host has no command drian; did you mean drain?'],
    [
      ['host', 'eat', 'a'],
      'host has no command eat; it has ls, ps, add, upgrade, volumes, inspect, logs, drain, pause, activate, label, rm',
    ],
    [['ps', '--jsno'], 'ps has no flag --jsno; did you mean --json?'],
    [['update', 'a', '--env-set=A=secret'], 'update has no flag --env-set; did you mean --env-add?'],
    [['update', 'a', '--env-mr', 'A'], 'update has no flag --env-mr; did you mean --env-rm?'],
    [['update', 'a', '--env-del', 'A'], 'update has no flag --env-del; did you mean --env-rm?'],
    [
      ['update', 'a', '--dns-rm', 'A'],
      'update has no flag --dns-rm; change the compose file and deploy it, or use `docker service update`',
    ],
    [['deploy', '--no-prune'], 'deploy has no flag --no-prune; `shoal deploy --help` lists them'],
    [['logs', 'a', '--prefix'], 'logs has no flag --prefix; `shoal logs --help` lists them'],
    [['install'], 'no such command: install; `shoal --help` lists them'],
    [['secret', 'unset', 'a'], 'secret has no command unset; it has set, ls, inspect, rm'],
    [['secret', 'get', 'a'], 'secret has no command get; it has set, ls, inspect, rm'],
    [
      ['logs', 'a', '--grep', '('],
      '--grep (: expected a regular expression; put \\ before a special character such as ( or [',
    ],
    [['--jsno', 'ps'], 'shoal has no flag --jsno; did you mean --json?'],
    [['host', 'drain', '-x', 'a'], 'host drain has no flag -x; `shoal host drain --help` lists them'],
    [['scale', 'web'], "'web': use SERVICE=NUMBER, such as web=3"],
    [['scale', 'web=-1'], "'web=-1': use SERVICE=NUMBER, such as web=3"],
    [['scale'], '<targets> is missing: write shoal scale [options] <targets...>'],
    [
      ['stack', 'restore', 'shop', '--from', 'backups'],
      '--from: expected an address such as s3:HOST/BUCKET/PATH, sftp:USER@HOST:/PATH, or a folder that begins with /',
    ],
    [
      ['stack', 'restore', 'shop', '--from', '/mnt'],
      'there is no terminal to ask for the password: add --password-file FILE',
    ],
    [
      ['volume', 'restore', 'data', '--as', 'other'],
      '--as is for scheduled backups: add --at latest, or --from ADDRESS',
    ],
    [['restore'], 'specify a stack, or --from ADDRESS to restore everything'],
    [['restore', '--from', '/mnt', '--overwrite'], '--overwrite is for one stack: specify its name'],
    [
      ['restore', 'a.json', '--at', '2h'],
      '--at does not apply to the file a.json: write stack:NAME if you meant a stack',
    ],
    [['rm'], 'specify the services to remove, or remove a stack with `shoal stack rm STACK`'],
    [['rm', 'a', '--stack', 'b'], 'specify either services or --stack, not both'],
    [
      ['logs', 'a', '--since', 'yesterday'],
      '--since yesterday: expected a duration such as 10m, or a date such as 2026-01-31 or 2026-01-31T12:00:00Z',
    ],
    [['logs', 'a', '--tail', 'x'], '--tail x: expected a whole number'],
    [['invite', '--role', 'worekr'], '--role worekr: expected operator, worker; did you mean worker?'],
    [['completion', 'basch'], '<shell> basch: expected bash, zsh, fish; did you mean bash?'],
    [['host', 'label', 'a'], 'there is no label to change: specify KEY=VALUE or --rm KEY'],
    [['host', 'label', 'a', 'b'], "'b' is not a label: use KEY=VALUE, or --rm KEY to remove a label"],
    [['rollback', 'a', 'b'], 'too many arguments (a, b): write shoal rollback [options] <service|stack>'],
    [['logs'], 'specify a service, a task, a stack or a host to read logs from'],
    [
      ['update', 'a', 'b', '--image', 'c'],
      'several services can only be updated with --force, without any other change',
    ],
    [['deploy'], 'there is no compose file in / or in its parent folders: specify one with -f FILE'],
    [['deploy', 'shop.yml'], 'shop.yml is a file, not the name of a stack: write -f shop.yml'],
    [['exec', 'a b', '-it', 'sh'], "-it must come before the task: use shoal exec -it 'a b' ..."],
    [['exec', 'web', '-it', 'sh'], '-it must come before the task: use shoal exec -it web ...'],
    [['deploy', '-f', 'x.yaml', 'tasks'], "the stack name 'tasks' is reserved in DNS; choose another"],
    [['--socket'], '--socket needs a value: --socket <path>'],
  ];
  it.each(cases)('%j', async (args, text) => {
    const ran = await shoal(args, { socket: '/nowhere/agent.sock' });
    expect(ran).toEqual({ code: 2, out: '', err: `shoal: ${text}\n` });
  });

  // A last --json would be the value of --socket, or belong to the command of `exec`.
  const lines = [['stack'], ...cases.map(([args]) => args)].filter(
    ([word]) => word !== '--socket' && word !== 'exec',
  );
  it.each(lines.map((args) => [args]))('%j with --json prints a document', async (args) => {
    const { code, out } = await shoal([...args, '--json'], { socket: '/nowhere/agent.sock' });
    expect([code, JSON.parse(out).error.code]).toEqual([2, 'BAD_REQUEST']);
  });

  it.each(Object.keys(SUBCOMMANDS))('`shoal %s` is a command, or points to `shoal compose`', async (name) => {
    const { code, err } = await shoal(['help', name]);
    expect(code === 0 || err.includes(`shoal compose ${name}`)).toBe(true);
  });

  it('an empty command line shows the help', async () => {
    const { code, out, err } = await shoal([]);
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toContain('Usage: shoal');
  });
});

describe('help', () => {
  const shown = LISTED_COMMANDS.map(([name]) => name).filter((name) => name !== 'agent');
  it.each(shown)('of %s has an example of that command', async (name) => {
    const { code, out } = await shoal([name, '--help']);
    expect(code).toBe(0);
    const lines = out.split('Examples:\n')[1]?.trimEnd().split('\n') ?? [];
    expect(lines.length).toBeGreaterThan(0);
    for (const line of lines) expect(line).toMatch(new RegExp(`^  .*\\bshoal ${name}\\b.* {2}\\S`));
  });

  /** Returns the first word of each indented line, and all words of a line that has no summary. */
  const namesIn = (help: string): string[] =>
    (help.match(/(?<=^ {2})\w.*$/gm) ?? []).flatMap((line) => line.split('  ', 1)[0]!.split(' '));
  const OTHER_SPELLINGS = ['hosts', 'stacks', 'services', 'rm', 'expose', 'unexpose', 'domains'];

  it('lists at most 40 commands, in at most 40 lines of 80 characters', async () => {
    const { code, out } = await shoal(['help']);
    const lines = out.trimEnd().split('\n');
    expect([code, lines.length <= 40, lines.filter(({ length }) => length > 80)]).toEqual([0, true, []]);
    const names = namesIn(out);
    expect(names).toEqual(expect.arrayContaining(['deploy', 'domain', 'why']));
    expect(names.length).toBeLessThanOrEqual(40);
    expect(names.filter((name) => OTHER_SPELLINGS.includes(name))).toEqual([]);
    expect(out).toContain('shoal help --all');
  });

  it('with --all lists every command that is no other spelling', async () => {
    const { code, out } = await shoal(['help', '--all']);
    const wanted = Object.keys(COMMANDS).filter(
      (name) => !name.startsWith('__') && !OTHER_SPELLINGS.includes(name),
    );
    expect([code, namesIn(out)]).toEqual([0, wanted]);
    expect(out.split('\n').filter(({ length }) => length > 80)).toEqual([]);
  });

  it.each([...shown, 'domain add', 'domain ls', 'stack ls', 'service rm', 'host ls', 'host rm'])(
    'of %s teaches no other spelling',
    async (words) => {
      const { out } = await shoal(['help', ...words.split(' ')]);
      expect(out).toContain(`Usage: shoal ${words}`);
      expect(out).not.toMatch(/the same as|\|(list|remove|show)\b|shoal host remove/);
      expect(out).not.toMatch(new RegExp(`shoal (${OTHER_SPELLINGS.join('|')})\\b`));
    },
  );

  it.each([
    ['expose', 'shoal domain add'],
    ['stacks', 'shoal stack ls'],
    ['service scale', 'shoal scale'],
  ])('of %s refers to %s', async (words, taught) => {
    expect((await shoal(['help', ...words.split(' ')])).out).toContain(`the same as \`${taught}\``);
  });

  it.each(Object.keys(COMMANDS).filter((name) => name !== 'agent'))(
    'of %s is the same by --help and by `shoal help`',
    async (name) => {
      const { code, out } = await shoal([name, '--help']);
      expect(code).toBe(0);
      expect(out).toContain(`Usage: shoal ${name}`);
      expect((await shoal(['help', name])).out).toBe(out);
    },
  );
});

describe('a command without an agent', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-cli-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('says in one line how to start one', async () => {
    const { code, out, err } = await shoal(['ps', '--socket', '/nowhere/agent.sock']);
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(err).toBe(
      'shoal: no agent answers at /nowhere/agent.sock: there is no such socket; ' +
        'start the agent with `shoal agent`, or specify its socket with --socket PATH or SHOAL_SOCKET\n',
    );
  });

  it.each([
    ['/home', 'shoal host add'],
    ['/var/lib/shoal', 'shoal agent'],
    ['/etc/systemd/system/shoal.service', 'systemctl status'],
  ])('on a machine that has only %s advises `%s`', (path, advice) => {
    expect(howToStart(DEFAULT_SOCKET, (one) => one === path)).toContain(advice);
  });

  it('looks for the default socket if none is given', async () => {
    const { err } = await shoal(['version'], { env: {} });
    expect(err).toBe('');
    expect((await shoal(['version'])).out).toContain('/run/shoal/shoal.sock');
  });

  it('says that a file is no socket', async () => {
    writeFileSync(join(folder, 'file'), '');
    const { code, err } = await shoal(['ps'], { socket: join(folder, 'file') });
    expect(code).toBe(1);
    expect(err).toMatch(/no agent is listening there|this is not a socket/);
  });

  it('says that another program answers', async () => {
    const server = createServer((_, response) => response.writeHead(404).end('{"message":"page not found"}'));
    const socket = join(folder, 'docker.sock');
    await new Promise<void>((resolve) => server.listen(socket, resolve));
    const { code, err } = await shoal(['ps'], { socket });
    server.close();
    expect(code).toBe(1);
    expect(err).toContain('is not a shoal agent');
  });

  it('works if it is `shoal version`', async () => {
    const { code, out } = await shoal(['version', '--json'], { socket: join(folder, 'none') });
    expect(code).toBe(0);
    expect(JSON.parse(out)).toEqual({
      data: { version: expect.stringMatching(/^\d+\.\d+\.\d+/), agent: null, hosts: null },
    });
  });
});

describe('a slow agent', () => {
  let agent: FakeAgent;
  beforeEach(async () => {
    agent = await startFakeAgent({
      'GET /hosts': () => SILENCE,
      'GET /tasks': (_, response) => {
        response.writeHead(200);
        response.write('{"data":[');
        return WRITTEN;
      },
      'GET /services/:service/logs': (_, response) => {
        response.writeHead(200);
        response.write('{"task":"a.1","host":"b","stream":"stdout","line":"first"}\n');
        return WRITTEN;
      },
    });
  });
  afterEach(() => agent.close());

  const late = (route: string, seconds: number): string =>
    `shoal: the agent at ${agent.socket} did not answer ${route} within ${seconds} s\n`;

  it('delays a question for at most 5 s, and a log for at most 12 s', async () => {
    const [hosts, ps, logs] = await Promise.all(
      [['hosts'], ['ps'], ['logs', 'a']].map((args) => shoal(args, { socket: agent.socket })),
    );
    expect(hosts).toEqual({ code: 1, out: '', err: late('GET /hosts', 5) });
    expect(ps).toEqual({ code: 1, out: '', err: late('GET /tasks', 5) });
    const err = late('GET /services/:service/logs', 12);
    expect(logs).toEqual({ code: 1, out: 'a.1@b | first\n', err });
  });

  it('has more time for a change than for a question', async () => {
    const held = Promise.withResolvers<ServerResponse>();
    agent.answers['DELETE /services/:service'] = (_, response) => {
      held.resolve(response);
      return WRITTEN;
    };
    const change = shoal(['rm', 'web'], { socket: agent.socket });
    const response = await held.promise;
    expect((await shoal(['hosts'], { socket: agent.socket })).err).toBe(late('GET /hosts', 5));
    response.end(JSON.stringify({ data: { removed: ['web'] }, freshness: agent.freshness }));
    expect(await change).toMatchObject({ code: 0, out: expect.stringContaining('web') });
  });

  it('may still make a change whose time ran out, and the error says so', async () => {
    agent.answers['POST /invite'] = () => SILENCE;
    const change = createClient(agent.socket).call('POST /invite', { body: {}, deadlineMs: 100 });
    await expect(change).rejects.toThrow(
      'it may still complete the request, so check the result before you repeat it',
    );
  });
});

it('a command waits when too many connections are open before it', async () => {
  const agent = await startFakeAgent({ 'GET /hosts': () => [] });
  // Open all at once, so that the agent accepts none meanwhile.
  const crowd = Array.from({ length: 600 }, () => connect(agent.socket).on('error', () => undefined));
  expect(await createClient(agent.socket).call('GET /hosts', {})).toMatchObject({ data: [] });
  for (const each of crowd) each.destroy();
  await agent.close();
});
