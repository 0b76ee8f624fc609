/**
 * Packs and unpacks files of this machine with its own `tar`, which keeps modes and links and never writes
 * outside its folder.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { lstatSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { badRequest } from '../../base/failure.ts';
import { isContents, type Place, type Source, type Target } from './place.ts';
import { rebase } from './rebase.ts';

/**
 * Finds the file or folder to copy, or throws CommandError. A link is copied as a link, unless a slash
 * follows it.
 */
export const localSource = (cwd: string, text: string): Source & { path: string } => {
  const given = resolve(cwd, text);
  try {
    const path = /[/.]$/.test(text) ? realpathSync(given) : given;
    return {
      path,
      name: basename(path),
      isFolder: lstatSync(path).isDirectory(),
      isContents: isContents(text),
    };
  } catch {
    throw badRequest(`${given} does not exist on this machine`);
  }
};

export const localTarget = (cwd: string, text: string): Target => {
  const given = resolve(cwd, text);
  const stat = statSync(given, { throwIfNoEntry: false });
  return {
    path: stat ? realpathSync(given) : given,
    found: stat ? { isFolder: stat.isDirectory(), isSpecial: !stat.isDirectory() && !stat.isFile() } : null,
    mustBeFolder: text.endsWith('/') || isContents(text),
  };
};

/** Resolves when `tar` succeeds; throws its first line of output when it fails. */
const endOf = async (child: ChildProcess, words: () => string): Promise<void> => {
  const [code] = await once(child, 'close').catch((error) => {
    throw badRequest(
      error.code === 'ENOENT' ? 'this machine has no `tar`: install it' : `tar: ${error.message}`,
    );
  });
  if (code !== 0) throw badRequest(words().trim().split('\n')[0] || `tar exited with code ${code}`);
};

/** With COPYFILE_DISABLE the tar of macOS writes no `._NAME` for the attributes of a file. */
const startTar = (args: string[]) => {
  const child = spawn('tar', args, {
    stdio: ['pipe', 'pipe', 'pipe'],
    env: { ...process.env, COPYFILE_DISABLE: '1' },
  });
  let words = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    if (words.length < 2_000) words += text;
  });
  const ended = endOf(child, () => words);
  // Callers await `ended` later, or never if the other side fails first. An unhandled rejection would end the
  // process.
  ended.catch(() => undefined);
  return { child, ended };
};

export const packLocal = (path: string): { tar: Readable; ended: Promise<void> } => {
  const { child, ended } = startTar([
    ...(process.platform === 'darwin' ? ['--no-xattrs'] : []),
    '-C',
    dirname(path),
    '-cf',
    '-',
    `./${basename(path)}`,
  ]);
  child.stdin.end();
  return { tar: child.stdout, ended };
};

/** Unpacks files with their modes. They belong to the user who copies. */
export const unpackLocal = async (tar: Readable, { folder, name }: Place): Promise<void> => {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory())
    throw badRequest(`there is no folder ${folder}`);
  const { child, ended } = startTar(['-C', folder, '-xpof', '-']);
  await Promise.all([pipeline(rebase(tar, name), child.stdin).catch(() => ended), ended]);
};
