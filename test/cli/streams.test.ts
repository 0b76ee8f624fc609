/**
 * `exec`, `logs -f` and `events` with two real agents: data passes from host to host, and streams end in
 * time.
 */
import type { ChildProcess } from 'node:child_process';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import type { EventInfo, LogLine } from '../../protocol/base/contract/api.ts';
import {
  createHost,
  deploy,
  endAgent,
  endAll,
  type Host,
  inviteOf,
  LAUNCHER,
  on,
  startAgent,
  until,
  untilUsable,
} from './hosts.ts';
import { type Ran, shoal } from './run.ts';

let first: Host;
let second: Host;
let other: ChildProcess;

beforeAll(async () => {
  [first, second] = [await createHost('first'), await createHost('second')];
  await startAgent(first);
  expect(await on(first, 'init')).toMatchObject({ code: 0 });
  other = await startAgent(second);
  expect(await on(second, 'join', await inviteOf(first))).toMatchObject({ code: 0 });
  await untilUsable(first, second);
  const script = 'i=0; while :; do echo line $$i; i=$$((i+1)); sleep 0.2; done';
  expect(await deploy(first, 'count', 'global', script)).toMatchObject({ code: 0 });
});

afterAll(async () => {
  await on(first, 'rm', '--stack', 'test');
  await until('nothing runs', async () => (await on(first, 'ps', '--json')).out.includes('"data":[]'));
  await endAll();
});

const exec = (input: string | null, ...args: string[]): Promise<Ran> =>
  shoal(['exec', ...args], {
    socket: first.socket,
    ...(input === null ? {} : { stdin: Readable.from([Buffer.from(input)]) }),
  });

describe.each(['first', 'second'])('exec in a task on %s', (place) => {
  const task = `test_count.${place}`;

  it('returns the exit code and both outputs of the command', async () => {
    const ran = await exec(null, task, 'sh', '-c', 'echo out; echo err >&2; exit 7');
    expect(ran).toEqual({ code: 7, out: 'out\n', err: 'err\n' });
  });

  it('sets variables and a folder, and passes options of the command on', async () => {
    const ran = await exec(
      null,
      '-e',
      'COLOUR=deep blue',
      '-w',
      '/usr',
      task,
      'sh',
      '-c',
      'echo $COLOUR; pwd',
      '-t',
    );
    expect(ran).toEqual({ code: 0, out: 'deep blue\n/usr\n', err: '' });
  });

  it('passes the input to its end with -i, and none without', async () => {
    expect(await exec('one\ntwo\n', '-i', task, 'sh', '-c', 'cat; echo over')).toEqual({
      code: 0,
      out: 'one\ntwo\nover\n',
      err: '',
    });
    expect(await exec('lost', task, 'cat')).toEqual({ code: 0, out: '', err: '' });
  });

  it('passes 6 MB in both directions without a loss', async () => {
    const large = 'all of this has to come back \n'.repeat(200_000);
    const { code, out } = await exec(large, '-i', task, 'cat');
    expect(code).toBe(0);
    expect(out.length).toBe(large.length);
    expect(out === large).toBe(true);
  });

  it('ends with 127 for a missing command', async () => {
    expect(await exec(null, task, 'no-such-command')).toMatchObject({ code: 127, out: '' });
  });

  it('says in one line that the process engine has no terminals', async () => {
    const { code, err } = await exec(null, '-t', task, 'sh');
    expect({ code, lines: err.trimEnd().split('\n').length }).toEqual({ code: 1, lines: 1 });
    expect(err).toContain('the process engine has no terminals: omit -t');
  });

  it('ends the command when its caller is killed', async () => {
    const word = `left-alone-${process.pid}-${place}`;
    const args = ['exec', task, 'sh', '-c', `echo ready; : ${word}; while :; do sleep 0.2; done`];
    const caller = spawn(LAUNCHER, ['--socket', first.socket, ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await once(caller.stdout, 'data');
    expect(await processes(word)).not.toBe(0);
    await endAgent(caller, 'SIGKILL');
    await until('the command is gone', async () => (await processes(word)) === 0);
  });
});

const processes = async (word: string): Promise<number> => {
  const listed = spawn('ps', ['-eo', 'args'], { stdio: ['ignore', 'pipe', 'inherit'] });
  let text = '';
  for await (const chunk of listed.stdout) text += chunk;
  return text.split('\n').filter((line) => line.includes(word) && !line.includes('exec')).length;
};

describe('exec', () => {
  it('hints at the service that was probably meant', async () => {
    const { code, err } = await exec(null, 'test_cuont', 'true');
    expect(code).toBe(1);
    expect(err).toMatch(/^shoal: no such service: test_cuont; did you mean '?test_count'?\??\n$/);
    expect((await exec(null, 'count.third', 'true')).err).toBe(
      'shoal: test_count has no task third: it has test_count.first, test_count.second\n',
    );
  });

  it('refuses a line without a command, and -it without a terminal', async () => {
    expect((await exec(null, 'test_count')).code).toBe(2);
    const { code, err } = await exec('x', '-it', 'test_count', 'sh');
    expect(code).toBe(2);
    expect(err).toContain('-t needs a terminal');
  });
});

describe('a followed log', () => {
  it('continues when its host returns, with every line once', async () => {
    const lines: LogLine[] = [];
    const query = { follow: true, tail: 1 };
    const source = createClient(first.socket).logs({ params: { service: 'test_count' }, query });
    const reader = source[Symbol.asyncIterator]();
    const readTo = async (isEnough: () => boolean): Promise<void> => {
      while (!isEnough()) {
        const { value, done } = await reader.next();
        if (done) throw new Error(`ended after ${lines.length} lines`);
        lines.push(value);
      }
    };
    const numbers = (): number[] =>
      lines.filter(({ host, stream }) => host === 'second' && stream === 'stdout').map(numberOf);
    const said = (): LogLine[] => lines.filter(({ stream }) => stream === 'shoal');

    await readTo(() => numbers().length > 2);
    await endAgent(other, 'SIGKILL');
    await readTo(() => said().length > 0);
    expect(said()[0]?.line).toMatch(
      /^cannot read logs from second \(.*\): the logs of its tasks will continue when it answers$/,
    );
    const before = numbers().length;
    other = await startAgent(second);
    await readTo(() => numbers().length > before + 5);
    const [start = 0] = numbers();
    expect(numbers()).toEqual(numbers().map((_, at) => start + at));
    expect(said()).toHaveLength(1);
    expect(lines.every(({ at, stream }) => stream === 'shoal' || !Number.isNaN(Date.parse(at ?? '')))).toBe(
      true,
    );
    await reader.return?.(undefined);
  });

  it('shows new tasks of the service, and ends when the service is removed', async () => {
    expect(await deploy(first, 'late', 'global', 'echo old; exec sleep 1000')).toMatchObject({ code: 0 });
    const lines: LogLine[] = [];
    const following = (async () => {
      const source = createClient(first.socket).logs({
        params: { service: 'test_late' },
        query: { follow: true },
      });
      for await (const line of source) lines.push(line);
    })();
    const seen = (word: string): number => lines.filter(({ line }) => line === word).length;
    await until('the old tasks have written', async () => seen('old') === 2);
    expect(await deploy(first, 'late', 'global', 'echo new; exec sleep 1000')).toMatchObject({ code: 0 });
    await until('the new tasks have written', async () => seen('new') === 2);
    expect(seen('old')).toBe(2);
    expect(await on(first, 'rm', 'test_late')).toMatchObject({ code: 0 });
    await following;
    expect(lines.filter(({ stream }) => stream === 'shoal')).toEqual([]);
  });

  it('ends on Ctrl-C with 130, and shows times without prefixes if asked to', async () => {
    const args = ['--socket', first.socket, 'logs', '-f', '-t', '--no-prefix', '--tail', '1', 'test_count'];
    const child = spawn(LAUNCHER, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const [chunk] = await once(child.stdout, 'data');
    expect(String(chunk)).toMatch(/^\d{4}-\d\d-\d\dT[\d:.]+Z {1,2}line \d+\n/m);
    child.kill('SIGINT');
    expect(await once(child, 'exit')).toEqual([130, null]);
  });
});

const numberOf = ({ line }: LogLine): number => Number(line.match(/line (\d+)$/)?.[1] ?? Number.NaN);

describe('events', () => {
  const events = async (...args: string[]): Promise<EventInfo[]> => {
    const { out, code } = await on(first, 'events', '--json', ...args);
    expect(code).toBe(0);
    return out
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line));
  };

  it('list what happened on both hosts, once and in order', async () => {
    const all = await events();
    expect(all.map(({ at }) => at)).toEqual(all.map(({ at }) => at).toSorted());
    expect(new Set(all.map(({ id }) => id)).size).toBe(all.length);
    const told = (kind: string) => all.filter((event) => event.kind === kind);
    expect(told('host.joined').map(({ host }) => host)).toEqual(['first', 'second']);
    expect(told('service.deployed').filter(({ service }) => service === 'test_count')).toMatchObject([
      { by: 'first', seenBy: ['first', 'second'], text: expect.stringContaining('by an operator on first') },
    ]);
    expect(told('service.removed')).toMatchObject([{ service: 'test_late', by: 'first' }]);
    expect(told('service.updated')).toMatchObject([{ service: 'test_late', detail: 'TaskTemplate' }]);
    const served = told('task.healthy').filter(({ service }) => service === 'test_count');
    expect(new Set(served.map(({ host }) => host))).toEqual(new Set(['first', 'second']));
    // An earlier test has restarted the second host's agent. The other host may or may not have noticed.
    const problem = ['host.suspect', 'host.stalled', 'host.agent-down', 'host.failed'].flatMap(told);
    const isBack = told('host.back').some(({ host }) => host === 'second');
    expect(isBack).toBe(problem.some(({ host }) => host === 'second'));
    const keys = new Set(all.map((event) => Object.keys(event).toSorted().join()));
    expect(keys.size).toBe(1);
  });

  it('survive a restart of the agent, and can be filtered by service, host and time', async () => {
    const ofCount = await events('--service', 'test_count');
    expect(ofCount.length).toBeGreaterThan(0);
    expect(ofCount.every(({ service }) => service === 'test_count')).toBe(true);
    expect((await events('--host', 'second')).every(({ host }) => host === 'second')).toBe(true);
    // An event may happen while the hosts are asked.
    await expect.poll(() => events('--since', '1ms')).toEqual([]);
    expect((await events('--service', 'test_late')).length).toBeGreaterThan(0);
    expect((await on(first, 'events', '--service', 'test_cuont')).err).toMatch(/did you mean '?test_count/);
    // This event is older than the restart of the second host's agent.
    const early = ofCount.filter(({ kind, host }) => kind === 'task.claimed' && host === 'second');
    expect(early.length).toBe(1);
  });

  it('can be followed, and one line names hosts that do not answer', async () => {
    const seen: string[] = [];
    const following = (async () => {
      for await (const line of createClient(first.socket).events({ query: { follow: true } })) {
        seen.push(line.kind === 'gap' ? `gap: ${line.text}` : line.text);
        if (line.kind === 'service.removed') return;
      }
    })();
    expect(await deploy(second, 'brief', 'global', 'exec sleep 1000')).toMatchObject({ code: 0 });
    expect(await on(second, 'rm', 'test_brief')).toMatchObject({ code: 0 });
    await following;
    expect(seen).toContain('service test_brief was deployed, by an operator on second');
    expect(seen).toContain('test_brief.second is ready on second');
    expect(seen.at(-1)).toBe('service test_brief was removed, by an operator on second');

    await endAgent(other, 'SIGKILL');
    const { out, err, code } = await on(first, 'events');
    expect(code).toBe(0);
    expect(out).toContain('service test_brief was deployed');
    expect(err).toMatch(
      /^shoal: cannot get events from second \(.*\), so events that were recorded only there are missing\n$/,
    );
    other = await startAgent(second);
  });
});

describe('the log of a stack or host', () => {
  it('has all its tasks, including those of later services', async () => {
    const lines: LogLine[] = [];
    const source = createClient(first.socket).logs({
      params: { service: 'stack:test' },
      query: { follow: true, host: 'first' },
    });
    const following = (async () => {
      for await (const line of source) {
        lines.push(line);
        if (line.line === 'from one more') return;
      }
    })();
    await until('the old task has written', async () => lines.length > 0);
    const script = 'echo from one more; exec sleep 1000';
    expect(await deploy(first, 'more', 'global', script)).toMatchObject({ code: 0 });
    await following;
    expect(new Set(lines.map(({ task }) => task))).toEqual(new Set(['test_count.first', 'test_more.first']));
    const other = ['logs', '--no-prefix', '--host', 'second', 'test_more', 'test_more.first'];
    await until(
      'the other host answers with its own task',
      async () => (await on(first, ...other)).out !== '',
    );
    expect((await on(first, ...other)).out).toBe('from one more\n');
    expect(await on(first, 'rm', 'test_more')).toMatchObject({ code: 0 });
  });
});
