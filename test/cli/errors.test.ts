/**
 * Errors that a newcomer meets, word for word, from real processes. Each is one line that says what is wrong
 * and how to mend it. Errors that need a Docker engine are in test/long/failures/reports.test.ts.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../cli/demo/ports.ts';
import { createHost, endAll, type Host, inviteOf, LAUNCHER, on, startAgent, until } from './hosts.ts';

/** makes the clock of an agent run 5 minutes ahead */
const AHEAD = `--import "data:text/javascript,const now=Date.now;Date.now=()=>now()+300000"`;

let one: Host;
let bare: Host;
let ahead: Host;
let agent: ChildProcess;
let greedy: ChildProcess;
/** ports of shop_web, and of a program that does not belong to shoal */
let published = 0;
let taken = 0;
let folder: string;

/** Runs shoal as a user would: in a process of its own, in a folder with compose files. */
const run = async (args: string[], socket = one.socket) => {
  const env = { PATH: process.env.PATH, SHOAL_SOCKET: socket };
  const child = spawn(LAUNCHER, args, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
  return { code, out, err };
};

const FILES = {
  'shop.yml': `services: {web: {image: x, command: sleep 1000, ports: ["PORT:80"]}}`,
  'key.yml': `services:\n  web:\n    image: x\n    prots: ["80"]\n`,
  'level.yml': `services:\n  web:\n    image: x\n    replicas: 2\n`,
  'value.yml': `services:\n  web:\n    image: x\n    deploy: {mode: globl}\n`,
  'syntax.yml': `services:\n  web:\n    image x\n    user: a\n`,
  'tab.yml': `services:\n\tweb: {image: x}\n`,
  'two.yml': `services:\n  web:\n    imagee: x\n`,
  'again.yml': `services: {other: {image: x, command: sleep 1000, ports: ["PORT:80"]}}`,
  'greedy.yml': `services: {third: {image: x, command: sleep 1000, ports: ["TAKEN:80"]}}`,
};

const startGreedy = async (): Promise<void> => {
  const file = join(folder, 'greedy.mjs');
  writeFileSync(file, `import { createServer } from 'node:net'; createServer().listen(${taken}, '0.0.0.0');`);
  greedy = spawn(process.execPath, [file], { stdio: 'ignore' });
};

beforeAll(async () => {
  [one, bare, ahead] = [await createHost('one'), await createHost('bare'), await createHost('ahead')];
  folder = join(one.dir, 'files');
  mkdirSync(folder);
  [published = 0, taken = 0] = await freePorts(2);
  for (const [name, content] of Object.entries(FILES))
    writeFileSync(
      join(folder, name),
      content.replace('PORT', String(published)).replace('TAKEN', String(taken)),
    );
  agent = await startAgent(one);
  await startGreedy();
  expect(await on(one, 'init')).toMatchObject({
    code: 0,
    err: 'to add a host: `shoal invite` prints the command to run there\n',
  });
  expect(await run(['deploy', '-f', 'shop.yml', 'shop'])).toMatchObject({ code: 0 });
});

afterAll(async () => {
  greedy?.kill();
  await endAll();
});

/** A command line, its exit code and its one line of output. */
type Case = [args: string, code: 1 | 2, line: string];

const CASES: Record<string, Case[]> = {
  'a wrong verb or flag': [
    ['depoly', 2, 'shoal: no such command: depoly; did you mean deploy?'],
    ['up', 2, 'shoal: no such command: up; in shoal, use `shoal compose up -d`'],
    ['host drian one', 2, 'shoal: host has no command drian; did you mean drain?'],
    ['ps --al', 2, 'shoal: ps has no flag --al; did you mean --all?'],
    ['logs', 2, 'shoal: specify a service, a task, a stack or a host to read logs from'],
    ['agent --datadir /tmp', 2, 'shoal agent: there is no flag --datadir; did you mean --data-dir?'],
    [
      'agent --engine podman',
      2,
      'shoal agent: --engine podman: use unix:///path/to/docker.sock, tcp://HOST:PORT, process:DIR or none',
    ],
    [
      'agent --listen 0.0.0.0:7947',
      2,
      'shoal agent: --listen 0.0.0.0:7947: UDP port 7947 is reserved by shoal; choose another port, such as 0.0.0.0:7950',
    ],
  ],
  'an unknown name': [
    ['ps shop_wbe', 1, 'shoal: no such service: shop_wbe; did you mean shop_web?'],
    ['logs -f shop_wbe', 1, 'shoal: no such service: shop_wbe; did you mean shop_web?'],
    ['host drain onne', 1, 'shoal: no such host: onne; did you mean one?'],
    ['events --host onne', 1, 'shoal: no such host: onne; did you mean one?'],
    ['rm shop', 1, 'shoal: shop is a stack: `shoal stack rm shop` removes all of it'],
    ['update shop --image a', 1, 'shoal: shop is a stack: specify one of its services, such as shop_web'],
    ['rm --stack shpo', 1, 'shoal: no such stack: shpo; did you mean shop?'],
    ['services --stack shpo', 1, 'shoal: no such stack: shpo; did you mean shop?'],
    ['exec shop_web.2 true', 1, 'shoal: shop_web has no task 2: it has shop_web.1'],
    ['logs shop_web.2', 1, 'shoal: shop_web has no task 2: it has shop_web.1'],
    ['why shop_web.2', 1, 'shoal: shop_web has no task 2: it has shop_web.1'],
    ['logs ', 1, 'shoal: a name is empty: is a variable not set?'],
    ['inspect shop_wbe.1', 1, 'shoal: no such service, host or task: shop_wbe.1; did you mean shop_web.1?'],
  ],
  'a mistake in a compose file': [
    ['deploy -f nope.yml', 1, 'shoal: nope.yml: there is no such file'],
    ['deploy -f key.yml', 1, 'shoal: key.yml:4:5: services.web.prots: unknown key; did you mean ports?'],
    [
      'deploy -f level.yml',
      1,
      'shoal: level.yml:4:5: services.web.replicas: unknown key; did you mean services.web.deploy.replicas?',
    ],
    [
      'deploy -f value.yml',
      1,
      "shoal: value.yml:4:20: services.web.deploy.mode: expected one of replicated, global, replicated-job, global-job, found 'globl'; did you mean global?",
    ],
    [
      'deploy -f syntax.yml',
      1,
      "shoal: syntax.yml:3:5: expected KEY: VALUE, found 'image x'; a colon or an indent is missing",
    ],
    ['deploy -f tab.yml', 1, 'shoal: tab.yml:2:1: YAML allows no tabs here; indent with spaces'],
    [
      'deploy -f two.yml',
      1,
      'shoal: nothing deployed: 2 mistakes in two.yml\ntwo.yml:2:3: services.web: expected image, the image to run\ntwo.yml:3:5: services.web.imagee: unknown key; did you mean image?',
    ],
  ],
};

for (const [what, cases] of Object.entries(CASES)) {
  describe(what, () => {
    it.each(cases)('%s', async (args, code, line) => {
      expect(await run(args.split(' '))).toEqual({ code, out: '', err: `${line}\n` });
    });
  });
}

describe('the reason why a task has no port names', () => {
  /** The task's message, without the number of tries. */
  const message = async (service: string): Promise<string | undefined> =>
    JSON.parse((await on(one, 'ps', service, '--json')).out).data[0].message?.replace(/ \(\d+ tries\)/, '');
  const says = (service: string, line: string) =>
    until(line, async () => (await message(service)) === line).catch(async () =>
      expect(await message(service)).toBe(line),
    );

  it('the service that has it', async () => {
    await run(['deploy', '-d', '-f', 'again.yml', 'shop2']);
    await says('shop2_other', `no host can run it: one: port ${published}/tcp is taken by shop_web.1`);
  });

  it('the program that has it', async () => {
    await run(['deploy', '-d', '-f', 'greedy.yml', 'shop3']);
    const holder = `node greedy.mjs (process ${greedy.pid})`;
    await says('shop3_third', `one: start failed: port ${taken}/tcp is taken by ${holder}`);
  });
});

describe('an agent refuses to start', () => {
  const flags = (host: Host, ...more: string[]): string[] =>
    `agent --data-dir ${host.dir}/data --run-dir ${host.dir}/run --socket ${host.socket} --name x --listen 127.0.0.1:${host.port} --engine none --http none --dns none`
      .split(' ')
      .concat(more);

  it('if it cannot write its folder', async () => {
    expect(await run(flags(bare, '--data-dir', '/proc/shoal'))).toEqual({
      code: 2,
      out: '',
      err: 'shoal agent: --data-dir /proc/shoal cannot be used: no file can be created there; run as root or use another folder\n',
    });
  });

  it('if another agent uses the same folder', async () => {
    const data = join(one.dir, 'data');
    expect(await run(flags(bare, '--data-dir', data))).toEqual({
      code: 1,
      out: '',
      err: `shoal agent: another agent (process ${agent.pid}) is running on --data-dir ${data}: stop it first, or give this one a folder of its own\n`,
    });
  });

  it('if another agent has its port', async () => {
    const listen = `127.0.0.1:${one.port}`;
    expect(await run(flags(bare, '--listen', listen))).toEqual({
      code: 1,
      out: '',
      err: `shoal agent: --listen ${listen}: TCP port ${one.port} is taken by another shoal agent (process ${agent.pid}): stop it, or use another port\n`,
    });
  });
});

it('a command without an agent says how to start one', async () => {
  expect(await run(['ps'], '/nowhere/shoal.sock')).toEqual({
    code: 1,
    out: '',
    err: 'shoal: no agent answers at /nowhere/shoal.sock: there is no such socket; start the agent with `shoal agent`, or specify its socket with --socket PATH or SHOAL_SOCKET\n',
  });
});

it('an agent without a container engine works, and each answer warns of it', async () => {
  const url = `unix://${bare.dir}/docker.sock`;
  await startAgent(bare, ['--socket', bare.socket, '--engine', url]);
  const warning = `warning: container engine: no container engine at ${url}: there is no such socket (is Docker running?)\n`;
  expect(await run(['init'], bare.socket)).toMatchObject({ code: 0, err: expect.stringContaining(warning) });
  expect(await run(['ps'], bare.socket)).toMatchObject({ code: 0, err: warning });
});

it('a host whose clock is far off refuses commands', async () => {
  await startAgent(ahead, ['--socket', ahead.socket], { NODE_OPTIONS: AHEAD });
  expect(await on(ahead, 'join', await inviteOf(one))).toMatchObject({ code: 0 });
  const line =
    'shoal: the clock of ahead differs from the clocks of other hosts by 300 s: correct it first\n';
  await until(line, async () => (await on(ahead, 'host', 'activate', 'one')).err === line);
  expect(await run(['host', 'activate', 'one'], ahead.socket)).toEqual({ code: 1, out: '', err: line });
});
