/** `shoal exec` with a fake agent: terminal, sizes, input, and every way in which the command can end. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage, Server } from 'node:http';
import { dirname, join } from 'node:path';
import type { Duplex } from 'node:stream';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { run } from '../../cli/main.ts';
import {
  EXEC_FRAME,
  execFrame,
  execFrameReader,
  exitFrame,
  readResizeFrame,
} from '../../protocol/base/formats/exec-frames.ts';
import { type FakeAgent, refuse, startFakeAgent } from './fake-agent.ts';
import { LAUNCHER, until } from './hosts.ts';
import { shoal } from './run.ts';

let agent: FakeAgent;
let commands: Command[];

/** A command at the agent's end of the connection. */
interface Command {
  asked: Record<string, unknown>;
  socket: Duplex;
  input: string;
  sizes: string[];
  ended: boolean;
}

const server = (): Server => agent.server;

const accept = async (request: IncomingMessage, socket: Duplex): Promise<void> => {
  const asked = JSON.parse(await text(request));
  const command: Command = { asked, socket, input: '', sizes: [], ended: false };
  const read = execFrameReader();
  socket.on('error', () => undefined);
  socket.on('data', (chunk) => {
    for (const frame of read(chunk)) {
      const size = readResizeFrame(frame);
      if (frame.type === EXEC_FRAME.input) command.input += Buffer.from(frame.payload).toString('utf8');
      else if (frame.type === EXEC_FRAME.endInput) command.ended = true;
      else if (frame.type === EXEC_FRAME.resize && size) command.sizes.push(`${size.columns}x${size.rows}`);
    }
  });
  socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: shoal-exec\r\n\r\n');
  commands.push(command);
};

beforeEach(async () => {
  commands = [];
  agent = await startFakeAgent();
  server().on('upgrade', (request, socket) => void accept(request, socket));
});
afterEach(async () => {
  for (const { socket } of commands) socket.destroy();
  await agent.close();
});

const begun = async (): Promise<Command> => {
  await until('a command is asked for', async () => commands.length > 0);
  return commands[0]!;
};

/** A fake terminal that records its raw mode and its output. */
const terminal = () => {
  const modes: boolean[] = [];
  const keys = Object.assign(new PassThrough(), {
    isTTY: true,
    setRawMode: (raw: boolean) => modes.push(raw),
  });
  const listeners = new Set<() => void>();
  const screen = {
    isTTY: true,
    columns: 80,
    rows: 24,
    text: '',
    write: (data: string | Uint8Array): boolean => {
      screen.text += typeof data === 'string' ? data : Buffer.from(data).toString('utf8');
      return true;
    },
    once: () => undefined,
    on: (_: 'resize', listener: () => void) => void listeners.add(listener),
    off: (_: 'resize', listener: () => void) => void listeners.delete(listener),
  };
  const resize = (columns: number, rows: number): void => {
    Object.assign(screen, { columns, rows });
    for (const listener of listeners) listener();
  };
  return { modes, keys, screen, resize, listeners };
};

const onTerminal = (place: ReturnType<typeof terminal>, ...args: string[]): Promise<number> =>
  run(args, {
    stdin: place.keys,
    stdout: place.screen,
    stderr: place.screen,
    env: { SHOAL_SOCKET: agent.socket, HOME: '/root' },
    cwd: '/',
  });

const signals = (): number =>
  ['exit', 'SIGTERM', 'SIGHUP', 'SIGINT'].reduce((sum, name) => sum + process.listenerCount(name), 0);

describe('exec -it', () => {
  it('passes on raw keys and the size of the terminal, and restores the terminal afterwards', async () => {
    const place = terminal();
    const before = signals();
    const ended = onTerminal(
      place,
      'exec',
      '-it',
      '-e',
      'HOME',
      '-e',
      'A=b=c',
      '-e',
      'NONE',
      'web.1',
      'sh',
      '-i',
    );
    const command = await begun();
    expect(command.asked).toEqual({
      target: 'web.1',
      command: ['sh', '-i'],
      tty: true,
      input: true,
      env: ['HOME=/root', 'A=b=c'],
      size: { columns: 80, rows: 24 },
    });
    await until('it is raw', async () => place.modes.length === 1);
    place.keys.write('ls\x03\x04');
    place.resize(132, 50);
    await until(
      'all of it arrives',
      async () => command.input === 'ls\x03\x04' && command.sizes.length === 1,
    );
    expect(command.sizes).toEqual(['132x50']);
    command.socket.write(Buffer.concat([execFrame(EXEC_FRAME.stdout, Buffer.from('grün')), exitFrame(42)]));
    expect(await ended).toBe(42);
    expect(place.screen.text).toBe('grün');
    expect(place.modes).toEqual([true, false]);
    expect(place.listeners.size).toBe(0);
    expect(signals()).toBe(before);
  });

  it.each([
    ['the connection is lost', (socket: Duplex) => void socket.destroy(), 'before the command exited'],
    [
      'the agent loses the command',
      (socket: Duplex) =>
        void socket.write(
          execFrame(EXEC_FRAME.error, Buffer.from('h2 is gone; it may not have paused its tasks yet')),
        ),
      'h2 is gone',
    ],
    [
      'the agent sends nonsense',
      (socket: Duplex) => void socket.write('HTTP/1.1 500 what'),
      'was interrupted',
    ],
  ])('restores the terminal when %s, and ends with one line and code 1', async (_, end, words) => {
    const place = terminal();
    const ended = onTerminal(place, 'exec', '-it', 'web', 'sh');
    const { socket } = await begun();
    await until('it is raw', async () => place.modes.length === 1);
    end(socket);
    expect(await ended).toBe(1);
    expect(place.modes).toEqual([true, false]);
    expect(place.screen.text).toMatch(/^shoal: .*\n$/);
    expect(place.screen.text).toContain(words);
  });
});

describe('exec without a terminal', () => {
  it('prints both outputs completely, however the data is cut on its way', async () => {
    const ended = shoal(['exec', 'web', 'x'], { socket: agent.socket });
    const { socket, asked } = await begun();
    expect(asked).toMatchObject({ tty: false, input: false, env: [] });
    const all = Buffer.concat([
      execFrame(EXEC_FRAME.stdout, Buffer.from('one ')),
      execFrame(EXEC_FRAME.stderr, Buffer.from('two')),
      execFrame(EXEC_FRAME.stdout, Buffer.from('three')),
      exitFrame(255),
    ]);
    for (const byte of all) {
      socket.write(Buffer.from([byte]));
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(await ended).toEqual({ code: 255, out: 'one three', err: 'two' });
  });

  it("prints the agent's error if the command cannot start", async () => {
    server().removeAllListeners('upgrade');
    agent.answers['POST /exec'] = () => refuse('NOT_FOUND', 'no such service: wbe');
    const { code, err } = await shoal(['exec', 'wbe', 'true'], { socket: agent.socket });
    expect({ code, err }).toEqual({ code: 1, err: 'shoal: no such service: wbe\n' });
  });
});

const hasScript = spawnSync('script', ['--version']).status === 0;

describe.skipIf(!hasScript)('exec -it on a real terminal', () => {
  /** Runs exec on a terminal made by `script`, and prints the terminal's settings before and after. */
  const inTerminal = (pidFile: string): { child: ChildProcess; said: () => string } => {
    const shell = `stty -g; sh -c 'echo $$ > ${pidFile}; exec ${LAUNCHER} --socket ${agent.socket} exec -it web sh'; echo code $?; stty -g`;
    const child = spawn('script', ['-qec', shell, '/dev/null'], { stdio: ['pipe', 'pipe', 'inherit'] });
    let text = '';
    child.stdout?.on('data', (chunk) => {
      text += chunk;
    });
    return { child, said: () => text };
  };

  const settingsOf = (text: string): string[] => text.match(/^[0-9a-f]+(:[0-9a-f]+)+/gm) ?? [];

  it.each([
    ['the command ends', ({ socket }: Command) => void socket.write(exitFrame(5)), 5],
    ['shoal gets SIGTERM', (_: Command, pid: number) => void process.kill(pid, 'SIGTERM'), 143],
    ['the terminal is closed', (_: Command, pid: number) => void process.kill(pid, 'SIGHUP'), 129],
    ['the agent dies', ({ socket }: Command) => void socket.destroy(), 1],
  ])('restores its settings when %s', async (_, end, code) => {
    const pidFile = join(dirname(agent.socket), 'pid');
    const { child, said } = inTerminal(pidFile);
    const closed = once(child, 'close');
    const command = await begun();
    const pid = Number(existsSync(pidFile) && readFileSync(pidFile, 'utf8'));
    const tty = execFileSync('ps', ['-o', 'tty=', '-p', String(pid)], { encoding: 'utf8' }).trim();
    const settings = (): string => execFileSync('stty', ['-a', '-F', `/dev/${tty}`], { encoding: 'utf8' });
    await until('the terminal is raw', async () => /-icanon/.test(settings()) && /-echo\b/.test(settings()));
    execFileSync('stty', ['-F', `/dev/${tty}`, 'cols', '91', 'rows', '17']);
    await until('the new size arrives', async () => command.sizes.at(-1) === '91x17');
    end(command, pid);
    await closed;
    const [before, after] = settingsOf(said());
    expect(before).toBeDefined();
    expect(after).toBe(before);
    expect(said()).toContain(`code ${code}\r\n`);
  });
});
