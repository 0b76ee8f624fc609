/** `npm start`: plays the story, or stays until Ctrl-C, and leaves nothing behind. */
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

const ROOT = join(import.meta.dirname, '../..');
const STORY_MS = 600_000;

/** Folder for the demo's own folders, so that the tests do not see other runs on this machine. */
let temporary: string;
beforeEach(() => {
  temporary = mkdtempSync(join(tmpdir(), 'demo-'));
});
afterEach(() => rmSync(temporary, { recursive: true, force: true }));

interface Demo {
  pid: number;
  out(): string;
  err(): string;
  says(text: string): Promise<void>;
  signal(name: NodeJS.Signals): void;
  ended: Promise<number | null>;
}

const startDemo = (...flags: string[]): Demo => {
  const child = spawn(join(ROOT, 'node_modules/.bin/node'), [join(ROOT, 'cli/demo/main.ts'), ...flags], {
    env: { ...process.env, TMPDIR: temporary },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let out = '';
  let err = '';
  child.stdout.on('data', (chunk) => {
    out += chunk;
  });
  child.stderr.on('data', (chunk) => {
    err += chunk;
  });
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  const says = (text: string): Promise<void> =>
    new Promise((resolve, reject) => {
      const look = (): void => {
        if (out.includes(text)) resolve();
      };
      child.stdout.on('data', look);
      ended.then((code) =>
        reject(new Error(`the demo ended with ${code} without saying '${text}': ${out}${err}`)),
      );
      look();
    });
  return { pid: child.pid!, out: () => out, err: () => err, says, signal: (name) => child.kill(name), ended };
};

/** Command lines of this demo's agents and tasks, which all write into its folder. */
const leftOver = (): string[] =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && outputOf(name).startsWith(temporary))
    .map((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' '));

const outputOf = (pid: string): string => {
  try {
    return readlinkSync(`/proc/${pid}/fd/1`);
  } catch {
    return '';
  }
};

const folders = (): string[] => readdirSync(temporary).filter((name) => name.startsWith('shoal-demo-'));

/** Runs the restart that the demo suggests, between two visits of the address that it has printed. */
async function expectCountAfterRestart(out: string): Promise<void> {
  const [, url, restart] = /curl (\S+) .*survives npx shoal (.+)\)/.exec(out)!;
  const env = { PATH: process.env.PATH, SHOAL_SOCKET: /SHOAL_SOCKET=(\S+)/.exec(out)![1] };
  const visit = async (): Promise<number> => {
    const response = await fetch(url!);
    return Number(/visit (\d+)/.exec(await response.text())![1]);
  };
  const before = await visit();
  await promisify(execFile)(join(ROOT, 'cli/shoal'), restart!.split(' '), { env });
  expect(await visit()).toBe(before + 1);
}

describe.skipIf(process.platform !== 'linux')('npm start -- --once', () => {
  it('plays the story with the process engine and leaves nothing behind', { timeout: STORY_MS }, async () => {
    const demo = startDemo('--once', '--engine', 'process:');
    const code = await demo.ended;
    const lines = demo.out().trim().split('\n');
    expect({ code, err: demo.err(), out: code === 0 ? '' : demo.out() }).toEqual({
      code: 0,
      err: '',
      out: '',
    });
    const steps = [
      'raise',
      'mesh',
      'deploy',
      'resolve',
      'fetch',
      'restart',
      'lose',
      'heal',
      'names',
      'clean up',
    ];
    expect(lines.slice(1, -1).map((line) => line.slice(0, 8).trim())).toEqual(steps);
    for (const line of lines.slice(1, -1)) expect(line).toMatch(/^[a-z ]{8} +\d+(\.\d)? s {2}\S/);
    expect(lines[0]).toContain('process engine');
    expect(lines.find((line) => line.startsWith('fetch'))).toMatch(
      /web\.1 on \w+ .*web\.2 on \w+ .*web\.3 on \w+ /,
    );
    expect(lines.find((line) => line.startsWith('restart'))).toMatch(/counted 3 visits; .* counts 4$/);
    expect(lines.find((line) => line.startsWith('heal'))).toContain('3 of 3 tasks are serving again');
    expect(lines.at(-1)).toMatch(/^every step passed, /);
    expect(folders()).toEqual([]);
    expect(leftOver()).toEqual([]);
  });
});

describe.skipIf(process.platform !== 'linux')('npm start', () => {
  it('stays until Ctrl-C and then removes everything', { timeout: STORY_MS }, async () => {
    const demo = startDemo('--engine', 'process:');
    await demo.says('Ctrl-C removes all of it.');
    for (const what of [
      '$ shoal hosts',
      '$ shoal ps',
      'curl http://',
      'dig @127.0.0.1',
      'export SHOAL_SOCKET=',
    ])
      expect(demo.out()).toContain(what);
    const url = /curl (http:\S+)/.exec(demo.out())?.[1] ?? '';
    expect(await (await fetch(url)).text()).toMatch(/^web\.[123] on (ant|bee|cat)\n$/);
    await expectCountAfterRestart(demo.out());
    process.kill(Number(/kill -9 (\d+)/.exec(demo.out())?.[1]), 'SIGKILL');
    await demo.says("cat's agent has exited: SIGKILL; ");
    demo.signal('SIGINT');
    demo.signal('SIGINT');
    expect(await demo.ended).toBe(0);
    expect(folders()).toEqual([]);
    expect(leftOver()).toEqual([]);
  });

  it('removes the leftovers of a crashed run, and can be stopped while it starts', {
    timeout: STORY_MS,
  }, async () => {
    const crashed = startDemo('--engine', 'process:');
    await crashed.says('Ctrl-C removes all of it.');
    crashed.signal('SIGKILL');
    await crashed.ended;
    expect(folders()).toHaveLength(1);
    expect(leftOver().length).toBeGreaterThanOrEqual(6);
    const next = startDemo('--engine', 'process:');
    await next.says('removed the leftovers of an earlier run');
    await next.says('raise');
    next.signal('SIGTERM');
    expect(await next.ended).toBe(0);
    expect(folders()).toEqual([]);
    expect(leftOver()).toEqual([]);
  });
});

describe('a wrong flag', () => {
  it.each([
    [['--twice'], "Unknown option '--twice'"],
    [['now'], "Unexpected argument 'now'"],
    [['--engine', 'ssh://there'], '--engine ssh://there: use unix:///path'],
  ])('%j gives one line and exit code 2', async (flags, line) => {
    const demo = startDemo(...flags);
    expect(await demo.ended).toBe(2);
    expect(demo.err()).toMatch(/^npm start: .*\n$/);
    expect(demo.err()).toContain(line);
  });
});
