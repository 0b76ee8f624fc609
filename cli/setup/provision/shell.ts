/**
 * Runs scripts as root on a host, by ssh and sudo or on this machine. Passwords and invites go by standard
 * input only.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { askHidden } from '../../actions/files/read.ts';
import { badRequest } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { argumentsOf, type SshAddress } from '../../connection/ssh/address.ts';
import { explainEnd } from '../../connection/ssh/explain.ts';
import { openChannel } from '../../connection/ssh/logins.ts';
import type { Job } from './job.ts';

export interface ScriptResult {
  code: number | null;
  out: Buffer;
  /** standard error */
  words: string;
  /** false: the script has not started */
  hasBegun: boolean;
}

export interface Shell {
  /** name in messages: `ubuntu@h1` */
  name: string;
  /** null: this machine */
  address: SshAddress | null;
  /** the user who logs in */
  user: string;
  needsPassword: boolean;
  /** Names the step that runs on this host now; null: none, as before a question. */
  doing(step: string | null): void;
  /** Runs a script of `sh` as root. Its lines `step: TEXT` name further steps. Throws only if ssh fails. */
  run(script: string, input?: string | Readable): Promise<ScriptResult>;
}

type Input = string | Readable;
type Send = (command: string, ...inputs: Input[]) => Promise<ScriptResult>;

const SSH_FAILED = 255;
const NO_SUCH_COMMAND = 127;
const LAST_WORDS_MS = 300;
const PASSWORD_TRIES = 3;
/** Output before this line comes from the user's start-up files. */
const BEGIN = 'shoal: begin';
/**
 * The PATH of sudo lacks /usr/local/bin on some systems, and a strict umask would hide the program from
 * users.
 */
const PRELUDE = `echo '${BEGIN}'; umask 022; PATH=$PATH:/usr/local/bin:/usr/sbin:/sbin:/snap/bin; unset SHOAL_HOST`;

/** Quotes a word for sh, bash, zsh and fish. */
export const quote = (word: string): string => `'${word.replace(/['\\]/g, "'\\$&'")}'`;

const shellCommand = (script: string): string => `sh -c ${quote(`${PRELUDE}; ${script}`)}`;

/** Returns the reason why a script has failed: its last line, without the name of the program. */
export const reasonOf = ({ code, words }: ScriptResult): string =>
  oneLine(words.trim().split('\n').at(-1) ?? '').replace(/^shoal: /, '') || `exit code ${code}`;

async function execute(
  { context, doing }: Job,
  name: string,
  argv: string[],
  inputs: Input[],
): Promise<ScriptResult> {
  const [command = '', ...args] = argv;
  const child = spawn(command, args, { env: context.io.env });
  const chunks: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => {
    chunks.push(chunk);
    for (const [, step] of chunk.toString('latin1').matchAll(/^step: (.*)\n/gm)) doing(`${name}: ${step}`);
  });
  let words = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    words += text;
  });
  const isHeard = once(child.stderr, 'end').catch(() => undefined);
  // A script may end without reading its input. Its exit code tells the reason.
  child.stdin.on('error', () => undefined);
  for (const input of inputs)
    if (typeof input === 'string') child.stdin.write(input);
    else input.on('error', () => child.stdin.end()).pipe(child.stdin);
  if (inputs.every((input) => typeof input === 'string')) child.stdin.end();
  const [[code]] = await Promise.all([once(child, 'exit'), once(child.stdout, 'close')]);
  const all = Buffer.concat(chunks);
  // The shared connection in the background may keep standard error open.
  await Promise.race([isHeard, sleep(LAST_WORDS_MS)]);
  child.stderr.destroy();
  const begin = all.indexOf(`${BEGIN}\n`);
  const hasBegun = begin >= 0;
  return { code, out: hasBegun ? all.subarray(begin + BEGIN.length + 1) : Buffer.alloc(0), words, hasBegun };
}

function sendBySsh(job: Job, address: SshAddress): Send {
  return (command, ...inputs) =>
    openChannel(address, job.context.io.env, async ({ flags, release }) => {
      const argv = ['ssh', ...flags, ...argumentsOf(address, command)];
      const ran = await execute(job, address.name, argv, inputs)
        .finally(release)
        .catch((error) => {
          throw explainEnd(address, error, '');
        });
      if (ran.code === SSH_FAILED) throw explainEnd(address, ran.code, ran.words, ran.hasBegun);
      return ran;
    });
}

/** With `-k` sudo always reads the first line. Otherwise a script could get the password as its input. */
const WITH_PASSWORD = "sudo -k -S -p ''";

/** Returns the password that sudo takes. A password of an earlier host is tried first. */
async function findPassword(job: Job, send: Send, name: string): Promise<string> {
  const mayAsk = job.context.io.stdin?.isTTY && !job.isPasswordGiven;
  if (job.password === null && !mayAsk)
    throw badRequest(
      `sudo asks ${name} for a password: run this on a terminal, or add --sudo-password-stdin`,
    );
  for (let tries = 1; ; tries++) {
    job.password ??= await askHidden(job.context, `Password of ${name} for sudo`);
    const ran = await send(`env LC_ALL=C ${WITH_PASSWORD} sh -c true`, `${job.password}\n`);
    if (ran.code === 0) return job.password;
    if (!/password|try again|authentication/i.test(ran.words))
      throw badRequest(`${name} may not use sudo: ${reasonOf(ran)}`);
    if (!mayAsk || tries === PASSWORD_TRIES) throw badRequest(`sudo does not accept the password of ${name}`);
    job.password = null;
  }
}

/** Logs in, and finds out how this user becomes root. Throws CommandError if either fails. */
export async function openShell(job: Job, address: SshAddress | null): Promise<Shell> {
  const name = address?.name ?? 'this machine';
  const send: Send = address
    ? sendBySsh(job, address)
    : (command, ...inputs) => execute(job, name, ['/bin/sh', '-c', command], inputs);
  // On a terminal, ssh and sudo may ask questions.
  job.doing(job.context.io.stdin?.isTTY ? null : `${name}: logging in`);
  const login = await send(shellCommand('id -un; id -u; [ $(id -u) = 0 ] || LC_ALL=C sudo -k -n sh -c true'));
  const [user = '', id] = String(login.out).split('\n');
  if (id === undefined) throw badRequest(`cannot open a shell on ${name}: ${reasonOf(login)}`);
  const shellBy = (sudo: string, first = ''): Shell => ({
    name,
    address,
    user,
    needsPassword: first !== '',
    doing: (step) => job.doing(step && `${name}: ${step}`),
    run: (script, input = '') => send(`${sudo}${shellCommand(script)}`, first, input),
  });
  if (login.code === 0) return shellBy(id === '0' ? '' : 'sudo -n ');
  if (login.code === NO_SUCH_COMMAND)
    throw badRequest(`${name} is not root, and the host has no sudo: log in as root, or install sudo`);
  if (!/password is required|authentication is required/.test(login.words))
    throw badRequest(`${name} may not use sudo: ${reasonOf(login)}`);
  return shellBy(`${WITH_PASSWORD} `, `${await findPassword(job, send, name)}\n`);
}
