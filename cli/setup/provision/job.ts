/** The parts that `host add`, `upgrade` and `volumes` share during one run: a folder and sudo's password. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { UsageError } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { endOnInterrupt } from '../../base/process/interrupt.ts';
import type { Context } from '../../connection/context.ts';
import { readSshAddress, type SshAddress } from '../../connection/ssh/address.ts';

export interface JobOptions {
  package?: string[];
  sudoPasswordStdin?: boolean;
}

export interface Job extends Progress {
  context: Context;
  /** folder for packages, which only this user can read */
  work: string;
  /** the last password for sudo */
  password: string | null;
  isPasswordGiven: boolean;
}

/** Reads `USER@HOST[:PORT]`, with or without `ssh://`. */
export const readTarget = (written: string): SshAddress =>
  readSshAddress(written.includes('://') ? written : `ssh://${written}`, 'the address');

export const urlOf = ({ user, host, port }: SshAddress): string =>
  `ssh://${user === null ? '' : `${user}@`}${host.includes(':') ? `[${host}]` : host}${port === null ? '' : `:${port}`}`;

async function readPassword({ io }: Context): Promise<string> {
  const [password] = io.stdin ? (await text(io.stdin)).split(/\r?\n/) : [];
  if (!password) throw new UsageError('--sudo-password-stdin: standard input has no password');
  return password;
}

export async function withJob<T>(
  context: Context,
  { sudoPasswordStdin: isPasswordGiven = false }: JobOptions,
  use: (job: Job) => Promise<T>,
): Promise<T> {
  const password = isPasswordGiven ? await readPassword(context) : null;
  const work = mkdtempSync(join(tmpdir(), 'shoal-'));
  const job: Job = { context, work, password, isPasswordGiven, ...showProgress(context.tell) };
  job.doing('querying the mesh');
  const end = (): void => {
    job.doing(null);
    rmSync(work, { recursive: true, force: true });
  };
  const stopListening = endOnInterrupt(end);
  try {
    return await use(job);
  } finally {
    stopListening();
    end();
  }
}

const EVERY_MS = 8_000;

interface Progress {
  /** Names the present step. Null: stay silent, as while a prompt waits or once the command ends. */
  doing(step: string | null): void;
}

/** Prints every few seconds what the command is doing, so that a long step is not silent. */
export function showProgress(tell: (line: string) => void): Progress {
  let timer: NodeJS.Timeout | undefined;
  let present = { step: '', since: 0 };
  const say = (): void =>
    tell(`${oneLine(present.step)} (${Math.round((performance.now() - present.since) / 1000)} s)`);
  return {
    doing(step) {
      if (step === null) {
        clearInterval(timer);
        timer = undefined;
        return;
      }
      if (step !== present.step) present = { step, since: performance.now() };
      // One timer serves all steps, since many short steps are a long silence too.
      timer ??= setInterval(say, EVERY_MS).unref();
    },
  };
}
