/**
 * The machine as an agent sees it: virtual time, files whose changes are steps, and tools that start no
 * process. Code outside of an agent keeps the real ones. Nothing is put back, so the test needs a process of
 * its own.
 */
import processes from 'node:child_process';
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, dirname } from 'node:path';
import { PassThrough } from 'node:stream';
import timers from 'node:timers/promises';
import { TRUE_WALL_MS } from '../../../../sim/machine/clocks.ts';
import { ask, currentLife, type Life, later, outside } from './life.ts';
import { forkMirror } from './mirror.ts';

function replace<Args extends unknown[]>(
  owner: object,
  name: string,
  fake: (life: Life, ...args: Args) => unknown,
): void {
  const real = Reflect.get(owner, name);
  Reflect.set(owner, name, (...args: Args) => {
    const life = currentLife();
    return life ? fake(life, ...args) : real.apply(owner, args);
  });
}

function timer(life: Life, run: (...args: unknown[]) => void, ms = 0, args: unknown[] = [], repeats = false) {
  let armed = 0;
  const handle = {
    unref: () => handle,
    clear: () => armed++,
    refresh() {
      const own = ++armed;
      later(life, Math.max(1, ms), () => {
        if (armed !== own) return;
        if (repeats) handle.refresh();
        run(...args);
      });
      return handle;
    },
  };
  return handle.refresh();
}

function fakeTime(): void {
  type Timed = [run: () => void, ms?: number, ...args: unknown[]];
  replace(globalThis, 'setTimeout', (life, ...[run, ms, ...args]: Timed) => timer(life, run, ms, args));
  replace(globalThis, 'setInterval', (life, ...[run, ms]: Timed) => timer(life, run, ms, [], true));
  replace(globalThis, 'setImmediate', (life, run: () => void) => timer(life, run));
  for (const name of ['clearTimeout', 'clearInterval'])
    replace(globalThis, name, (_, handle?: { clear?(): void }) => handle?.clear?.());
  replace(timers, 'setImmediate', (life) => ask(life, () => undefined));
  replace(
    timers,
    'setTimeout',
    (life, ms: number, value: unknown, { signal }: { signal?: AbortSignal } = {}) =>
      new Promise((resolve, reject) => {
        signal?.throwIfAborted();
        signal?.addEventListener('abort', () => reject(signal.reason));
        timer(life, resolve, ms, [value]);
      }),
  );
  replace(AbortSignal, 'timeout', (life, ms: number) => {
    const late = new AbortController();
    timer(life, () => late.abort(new DOMException('the time is up', 'TimeoutError')), ms);
    return late.signal;
  });
  replace(performance, 'now', ({ world }) => world.now);
  replace(Date, 'now', ({ world }) => Math.floor(TRUE_WALL_MS + world.now));
}

const short = (path: string): string => `${basename(dirname(path))}/${basename(path)}`;

/** A file that is about to be renamed into its place is no step of its own. */
const CHANGES: Record<string, (path: string, ...more: never[]) => string | undefined> = {
  rename: (from, to: string) =>
    `${from.endsWith('.new') ? 'write' : `rename ${short(from)} to`} ${short(to)}`,
  writeFile: (path) => (path.endsWith('.new') ? undefined : `write ${short(path)}`),
  rm: (path) => (fs.existsSync(path) ? `delete ${short(path)}` : undefined),
  rmdir: (path) => `delete ${short(path)}`,
  mkdir: () => undefined,
  chmod: () => undefined,
  chown: () => undefined,
};

/** An agent dies here, not its machine, so no test waits for the disk. */
function fakeFiles(): void {
  for (const [name, stepOf] of Object.entries(CHANGES)) {
    const real = Reflect.get(fs, `${name}Sync`);
    const change = (path: string, ...more: never[]) =>
      outside(() => real(path, ...(name === 'writeFile' ? more.slice(0, 1) : more)));
    replace(fs, `${name}Sync`, (life, path: string, ...more: never[]) => {
      if (life.isDead) return;
      const step = stepOf(path, ...more);
      change(path, ...more);
      if (step) life.onStep(step);
    });
    replace(fs.promises, name, (life, path: string, ...more: never[]) =>
      ask(life, () => change(path, ...more), stepOf(path, ...more)),
    );
  }
  for (const name of ['readdir', 'realpath'])
    replace(fs.promises, name, (life, path: string) => ask(life, () => Reflect.get(fs, `${name}Sync`)(path)));
  replace(fs.promises, 'open', (life) => ask(life, () => ({ sync: async () => 0, close: async () => 0 })));
  replace(fs, 'fsyncSync', () => undefined);
}

/** The folders in which the projects of tests may lie. All but the first two look like system paths. */
export const PROJECTS = ['/project', '/srv/shop', '/usr/local/src/shop', '/etc/shop', '/library/shop'];

/** Each path below a project is like a link into the host's own root. */
function fakeBindMounts(): void {
  const { existsSync, realpathSync } = fs;
  const isBound = (path: string): boolean => PROJECTS.some((one) => String(path).startsWith(`${one}/`));
  replace(fs, 'existsSync', (_, path: string) => isBound(path) || existsSync(path));
  replace(fs, 'realpathSync', ({ root }, path: string) => (isBound(path) ? root + path : realpathSync(path)));
  fs.realpathSync.native = realpathSync.native;
}

function runTool(life: Life, program: string, args: string[]): Promise<unknown> {
  const [from = '', to = ''] = args.slice(-2);
  if (program === 'sync') return ask(life, () => undefined);
  if (program === 'du') return ask(life, () => processes.execFileSync(program, args, { encoding: 'utf8' }));
  if (program === 'cp')
    return ask(life, () => fs.cpSync(from, to, { recursive: true }), `copy to ${short(to)}`);
  if (args[1]?.startsWith('rm -rf')) return fs.promises.rm(to, { recursive: true, force: true });
  // The seed of a mirror, which only saves time.
  if (args[1]?.startsWith('cp -aT --reflink=always')) return ask(life, () => undefined);
  throw new Error(`there is no fake of ${program} ${args.join(' ')}`);
}

function fakeTools(): void {
  replace(processes, 'fork', forkMirror);
  replace(processes, 'execFile', (life, program: string, args: string[], ...rest: unknown[]) => {
    const done = rest.at(-1) as (error: Error | null, output?: unknown) => void;
    return runTool(life, program, args).then((output) => done(null, output), done);
  });
  replace(processes, 'spawn', (life, program: string, args: string[]) => {
    const child = Object.assign(new EventEmitter(), { stdin: new PassThrough(), stderr: new PassThrough() });
    void runTool(life, program, args).then(() => child.emit('close', 0));
    return child;
  });
}

export function fakeMachine(): void {
  fakeTime();
  fakeFiles();
  fakeBindMounts();
  fakeTools();
  syncBuiltinESMExports();
}
