/** `shoal -H ssh://...`: commands for the agent of another machine, over ssh. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import { readSshAddress } from '../../cli/connection/ssh/address.ts';
import { CONNECTED_BANNER } from '../../cli/connection/ssh/connection.ts';
import { sshTransport } from '../../cli/connection/ssh/transport.ts';
import { createHost, deploy, endAll, type Host, LAUNCHER, on, startAgent } from './hosts.ts';
import { type Ran, shoal, withoutWaitNotes } from './run.ts';
import { type Sshd, startSshd, withoutSshd } from './sshd.ts';

const SHELL = '/usr/bin:/bin';
const WITH_SHOAL = `${dirname(LAUNCHER)}:${SHELL}`;

describe('an address for -H', () => {
  it.each([
    ['h1', '-H h1: write ssh://USER@HOST'],
    ['ssh://', 'is not a valid host name or address'],
    ['ssh://-oProxyCommand=x', 'is not a valid host name or address'],
    ['ssh://h1$(id)', 'is not a valid host name or address'],
    ['ssh://-l@h1', "'-l' is not a valid user name"],
    ['ssh://a;b@h1', "'a;b' is not a valid user name"],
    ['ssh://root:secret@h1', 'omit the password'],
    ['ssh://root@h1:ssh', "'ssh' is not a port"],
    ['ssh://root@h1:70000', "'70000' is not a port"],
    ['ssh://root@h1/run/shoal.sock', 'nothing may follow the host'],
    ['ssh://[h1]', 'is not a valid host name or address'],
  ])('%s is refused before ssh starts', async (address, words) => {
    const { code, err } = await shoal(['-H', address, 'hosts'], { env: { PATH: '/nowhere' } });
    expect(code).toBe(2);
    expect(err).toContain(words);
    expect(err.trimEnd().split('\n')).toHaveLength(1);
  });

  it('is refused beside another agent in the same command line, or in the variables', async () => {
    const both = await shoal(['-H', 'ssh://h1', '--socket', '/x', 'hosts']);
    expect(both).toMatchObject({
      code: 2,
      err: expect.stringContaining('-H and --socket both select an agent'),
    });
    const variables = await shoal(['hosts'], { socket: '/x', env: { SHOAL_HOST: 'ssh://h1' } });
    expect(variables).toMatchObject({ code: 2, err: expect.stringContaining('unset one') });
  });

  it('is refused by commands that change this machine', async () => {
    for (const command of [
      ['uninstall', '--yes'],
      ['dns', 'setup', '--dry-run'],
    ]) {
      const { code, err } = await shoal(['-H', 'ssh://h1', ...command]);
      expect({ code, err }).toEqual({
        code: 2,
        err: expect.stringContaining('changes the machine it runs on'),
      });
    }
  });

  it('needs ssh on this machine', async () => {
    const { code, err } = await shoal(['-H', 'ssh://h1', 'hosts'], { env: { PATH: '/nowhere' } });
    expect({ code, err }).toEqual({
      code: 1,
      err: 'shoal: ssh is not installed on this machine: install the OpenSSH client\n',
    });
  });
});

describe.skipIf(withoutSshd)(`an agent behind sshd${withoutSshd ? ` (${withoutSshd})` : ''}`, () => {
  let host: Host;
  let sshd: Sshd;
  const folder = mkdtempSync(join(tmpdir(), 'shoal-ssh-'));
  const remote = async (...args: string[]): Promise<Ran> => {
    const before = sshd.logins();
    const ran = await shoal(args, { env: { ...sshd.env, SHOAL_HOST: sshd.address }, cwd: folder });
    expect(sshd.logins() - before, `logins of ${args.join(' ')}`).toBe(1);
    return ran;
  };

  beforeAll(async () => {
    host = await createHost('far');
    await startAgent(host);
    expect(await on(host, 'init')).toMatchObject({ code: 0 });
    // SHOAL_HOST on the other machine must not lead to a third one.
    sshd = await startSshd({ PATH: WITH_SHOAL, SHOAL_SOCKET: host.socket, SHOAL_HOST: 'ssh://elsewhere' });
  });
  afterAll(async () => {
    await on(host, 'rm', '--stack', 'shop');
    await sshd.close();
    await endAll();
    rmSync(folder, { recursive: true });
  });

  it('deploys files of this machine, with one login', async () => {
    writeFileSync(join(folder, '.env'), 'WORD=from here\n');
    writeFileSync(
      join(folder, 'compose.yml'),
      'services:\n  web:\n    image: x\n    command: [sh, -c, "echo $WORD; exec sleep 1000"]\n',
    );
    const { code, err } = await remote('deploy', 'shop');
    expect({ code, err }).toMatchObject({ code: 0 });
    await expect.poll(async () => (await on(host, 'logs', 'shop_web')).out).toContain('from here');
    const { out } = await remote('logs', '--no-prefix', 'shop_web');
    expect(out).toBe('from here\n');
  });

  it.each(['status', 'ps', 'inspect shop_web', 'compose -p shop ps', 'exec shop_web true'])(
    'needs one login for %s',
    async (line) => expect(await remote(...line.split(' '))).toMatchObject({ code: 0 }),
  );

  it('leaves no listeners behind on a connection that many calls use', async () => {
    const way = sshTransport(readSshAddress(sshd.address, '-H'), { ...sshd.env });
    const client = createClient(way);
    const warnings: Error[] = [];
    const note = (warning: Error) => warnings.push(warning);
    process.on('warning', note);
    for (let call = 0; call < 20; call++) await client.call('GET /ping', {});
    client.close();
    process.off('warning', note);
    expect(warnings).toEqual([]);
  });

  it.each(['exec', 'run'])('passes the input, both outputs and the exit code of %s', async (verb) => {
    const large = 'all of this has to come back \n'.repeat(100_000);
    const ran = await shoal(
      ['-H', sshd.address, verb, '-i', 'shop_web', 'sh', '-c', 'cat; echo over >&2; exit 7'],
      { env: sshd.env, stdin: Readable.from([Buffer.from(large)]) },
    );
    expect({ code: ran.code, err: withoutWaitNotes(ran.err), isWhole: ran.out === large }).toEqual({
      code: 7,
      err: 'over\n',
      isWhole: true,
    });
  });

  it('reports its errors like an agent of this machine', async () => {
    const { code, err } = await remote('inspect', 'shop_wbe');
    expect(code).toBe(1);
    expect(err).toContain('shop_web');
  });

  it('keeps nothing of `shoal run` after Ctrl-C, although that ends ssh too', async () => {
    await deploy(host, 'job', 'replicated', 'exec sleep 1000');
    const line = ['run', 'test_job', '--', 'sh', '-c', 'echo ready; exec sleep 1000'];
    const caller = spawn(LAUNCHER, line, {
      env: { ...process.env, ...sshd.env, SHOAL_HOST: sshd.address },
      stdio: ['ignore', 'pipe', 'inherit'],
      detached: true,
    });
    await once(caller.stdout, 'data');
    const exited = once(caller, 'exit');
    // A terminal sends the signal to the whole process group.
    process.kill(-caller.pid!, 'SIGINT');
    expect(await exited).toEqual([130, null]);
    expect((await on(host, 'services')).out).not.toContain('-run-');
    await on(host, 'rm', '--stack', 'test');
  });
});

describe.skipIf(withoutSshd)('an agent that ssh does not reach is explained in one line:', () => {
  let sshd: Sshd | undefined;
  afterEach(() => sshd?.close());

  it.each([
    ['shoal is missing there', { PATH: SHELL }, {}, /^shoal: ssh cannot find shoal on 127\.0\.0\.1: /],
    [
      'no agent is running there',
      { PATH: WITH_SHOAL, SHOAL_SOCKET: '/nowhere/s.sock' },
      {},
      /^shoal: 127\.0\.0\.1: no agent answers at \/nowhere\/s\.sock: there is no such socket/,
    ],
    [
      'the host refuses our key',
      { PATH: SHELL },
      { isWelcome: false },
      /^shoal: \S+@127\.0\.0\.1 rejected your SSH keys: /,
    ],
    [
      'we do not know the key of the host',
      { PATH: SHELL },
      { isKnown: false },
      /^shoal: this machine does not know the key of 127\.0\.0\.1/,
    ],
  ])('%s', async (_, variables, trust, words) => {
    sshd = await startSshd(variables, trust);
    const { code, out, err } = await shoal(['-H', sshd.address, 'hosts'], { env: sshd.env });
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(err).toMatch(words);
    expect(err.trimEnd().split('\n')).toHaveLength(1);
  });

  it('the connection breaks off after the request', async () => {
    const bin = mkdtempSync(join(tmpdir(), 'shoal-ssh-'));
    onTestFinished(() => rmSync(bin, { recursive: true }));
    // Its parent is the process of our sshd that serves this connection.
    const script = `#!/bin/sh\nprintf '${CONNECTED_BANNER}'\nread -r request\nkill -KILL $PPID\n`;
    writeFileSync(join(bin, 'shoal'), script, { mode: 0o755 });
    sshd = await startSshd({ PATH: `${bin}:${SHELL}` });
    const { code, err } = await shoal(['-H', sshd.address, 'scale', 'web=2'], { env: sshd.env });
    expect(code).toBe(1);
    expect(err).toMatch(
      /^shoal: the connection to \S+ was interrupted.*: check what was done before you repeat a change\n$/,
    );
  });
});
