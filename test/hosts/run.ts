// Runs short commands to their end, and waits for conditions.
import { spawn } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';

/**
 * The result of a command. `code` is its exit code, 128 + n after signal n, and 124 when its time ran out.
 */
export interface Result {
  code: number;
  stdout: string;
  stderr: string;
}

export interface RunOptions {
  /** After this long it is killed with everything it started. Default: HEAL_MS. */
  timeoutMs?: number;
  input?: string | Uint8Array;
  env?: Record<string, string>;
}

/**
 * The variables that every command of a bed gets. Nothing is inherited, since a proxy or NODE_OPTIONS of the
 * machine would make a host unlike a new one.
 */
export const PLAIN_ENV: Readonly<Record<string, string>> = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  LANG: 'C.UTF-8',
  TERM: process.env.TERM ?? 'dumb',
};

const SIGNAL_NUMBERS: Partial<Record<NodeJS.Signals, number>> = {
  SIGHUP: 1,
  SIGINT: 2,
  SIGKILL: 9,
  SIGTERM: 15,
};

/** Runs a command to its end. Rejects only when it cannot be started. */
export function run(argv: readonly string[], options: RunOptions = {}): Promise<Result> {
  const { timeoutMs = HEAL_MS, input, env } = options;
  const [command = '', ...args] = argv;
  return new Promise((resolve, reject) => {
    // Give it its own process group, so that grandchildren end too when its time runs out.
    const child = spawn(command, args, { detached: true, env: { ...PLAIN_ENV, ...env } });
    const out: Buffer[] = [];
    const err: Buffer[] = [];
    let late = false;
    const timer = setTimeout(() => {
      late = true;
      if (child.pid !== undefined) killGroup(child.pid);
    }, timeoutMs);
    child.stdout.on('data', (chunk: Buffer) => out.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => err.push(chunk));
    child.stdin.on('error', () => {}); // a command may end without reading its input
    child.stdin.end(input);
    child.on('error', (error) => {
      clearTimeout(timer);
      reject(new Error(`cannot start ${command}: ${error.message}`));
    });
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      if (late) err.push(Buffer.from(`ended after ${timeoutMs} ms without an answer\n`));
      const ended = code ?? 128 + (signal ? (SIGNAL_NUMBERS[signal] ?? 0) : 0);
      resolve({
        code: late ? 124 : ended,
        stdout: String(Buffer.concat(out)),
        stderr: String(Buffer.concat(err)),
      });
    });
  });
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The process has just ended.
  }
}

/**
 * Runs a command that must succeed and returns its trimmed output. Throws one line that names the command.
 */
export async function must(argv: readonly string[], options?: RunOptions): Promise<string> {
  return ok(await run(argv, options), argv.join(' '));
}

/** Returns the trimmed output of a command that must have succeeded. */
export function ok(result: Result, what = 'the command'): string {
  if (result.code === 0) return result.stdout.trim();
  const lines = (result.stderr.trim() || result.stdout.trim()).split('\n');
  // shoal prints its fixes below the error. Other programs end with theirs.
  const why = lines.slice(lines.findLastIndex((line) => line.startsWith('shoal: '))).join('\n');
  throw new Error(`${what.slice(0, 200)} ended with ${result.code}: ${why}`);
}

/**
 * Longest wait for anything that must come true. It takes seconds on an idle machine and several times as
 * long on a busy one, so what is not there by then never comes.
 */
export const HEAL_MS = 180_000;

/** A check that took long has mostly waited for a silent host, which costs the machine nothing. */
const LONGEST_PAUSE_MS = 2_000;

/**
 * Waits until `check` returns something true, and returns that. It checks ten times a second, and less often
 * when checks take long, since they slow the machine down. Throws `what` and the time when `deadlineMs` has
 * passed.
 */
export async function until<T>(
  what: string,
  deadlineMs: number,
  check: () => T | Promise<T>,
): Promise<NonNullable<T>> {
  const end = performance.now() + deadlineMs;
  for (;;) {
    const since = performance.now();
    const value = await check();
    if (value) return value;
    const now = performance.now();
    if (now > end) throw new Error(`${what}: not within ${deadlineMs} ms`);
    await pause(Math.min(Math.max(100, 2 * (now - since)), LONGEST_PAUSE_MS, end - now));
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
