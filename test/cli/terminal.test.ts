/** Text from users and containers cannot steer a terminal, and a pipe gets log lines unchanged and whole. */
import { Readable } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { joinLogPieces } from '../../agent/features/gather/whole-lines.ts';
import { sanitizingFilter } from '../../cli/base/output/harmless.ts';
import { tree } from '../../cli/base/output/output.ts';
import { type FakeAgent, host, refuse, startFakeAgent, WRITTEN } from './fake-agent.ts';
import { shoal } from './run.ts';

const STEERS = 'a\x1b[2J\x1b]52;c;eA==\x07\x9b1A\r\b\u202eb';
const STEERING = /[^\P{Cc}\n]|\u202e/u;

let agent: FakeAgent;
beforeEach(async () => {
  agent = await startFakeAgent();
});
afterEach(() => agent.close());

const inPipe = (...args: string[]) => shoal(args, { socket: agent.socket });
const onTerminal = (...args: string[]) =>
  shoal(args, { socket: agent.socket, isTerminal: true, env: { NO_COLOR: '1' } });

function logs(...lines: object[]): void {
  agent.answers['GET /services/:service/logs'] = (_, response) => {
    const whole = lines.map((line) => ({ task: 'web.1', host: 'h', stream: 'stdout', at: null, ...line }));
    response.end(whole.map((line) => `${JSON.stringify(line)}\n`).join(''));
    return WRITTEN;
  };
}

it('log lines lose their escape sequences on a terminal, and only there', async () => {
  logs({ line: STEERS }, { line: STEERS, stream: 'stderr' });
  const { out, err } = await onTerminal('logs', 'web');
  for (const text of [out, err]) expect(text).toMatch(/^web\.1@h \| a[ -~]*b\n$/);
  expect(await inPipe('logs', '--no-prefix', 'web')).toEqual({
    code: 0,
    out: `${STEERS}\n`,
    err: `${STEERS}\n`,
  });
  const [json = ''] = (await onTerminal('logs', '--json', 'web')).out.split('\n');
  expect(json).not.toMatch(STEERING);
  expect(JSON.parse(json).line).toBe(STEERS);
});

it('keys of labels, answers and errors cannot steer, and JSON keeps its values', async () => {
  expect(tree({ labels: { 'a\x1b[2J\nb': 'c' } })).toBe('labels:\n  a [2J b: c');
  agent.answers['GET /hosts'] = () => [host({ labels: { [STEERS]: STEERS } })];
  agent.freshness.host = STEERS;
  expect((await onTerminal('hosts')).out).not.toMatch(STEERING);
  expect((await shoal(['hosts'], { socket: agent.socket, isTerminal: true })).out).not.toContain('\x1b[2J');
  const { out } = await onTerminal('hosts', '--json');
  expect(out).not.toMatch(STEERING);
  expect(JSON.parse(out).data[0].labels).toEqual({ [STEERS]: STEERS });
  agent.answers['GET /hosts'] = () => refuse('BAD_REQUEST', 'label \x1b[2J');
  expect((await onTerminal('hosts')).err).not.toMatch(STEERING);
});

it('the output of commands and builds cannot steer, wherever its chunks end', () => {
  const filter = sanitizingFilter();
  const text = [...Buffer.from('grün\x1b[2J\x9b\n')].map((byte) => filter(Buffer.of(byte))).join('');
  expect(text).toBe('grün [2J \n');
});

it('the agent joins the pieces of a line for each stream, up to a limit', async () => {
  const pieces = [
    { stream: 'stdout', line: 'ab', isPartial: true },
    { stream: 'stderr', line: 'other' },
    { stream: 'stdout', line: 'c' },
    ...['de', 'fg', 'hi'].map((line) => ({ stream: 'stdout', line, isPartial: true })),
    { stream: 'stdout', line: 'j' },
  ];
  expect(await Readable.from(joinLogPieces(Readable.from(pieces), 4)).toArray()).toEqual([
    { stream: 'stderr', line: 'other' },
    { stream: 'stdout', line: 'abc' },
    { stream: 'stdout', line: 'defg', isPartial: true },
    { stream: 'stdout', line: 'hij' },
  ]);
});

it('pieces are printed as one line, but never joined with the line of another task', async () => {
  logs(
    { line: 'a', isPartial: true },
    { line: 'b' },
    { line: 'c', isPartial: true },
    { line: 'd', task: 'web.2' },
  );
  expect((await inPipe('logs', 'web')).out).toBe('web.1@h | ab\nweb.1@h | c\nweb.2@h | d\n');
});
