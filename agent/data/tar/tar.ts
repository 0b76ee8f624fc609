/** The host's own `tar` packs and unpacks volumes, with owners, modes and attributes. */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { oneLine } from '../../base/system/error-text.ts';
import { resetOomScore } from '../../base/system/oom.ts';

const KEPT = ['--numeric-owner', '--xattrs', '--xattrs-include=*'];
/** `tar` otherwise reads and writes 10 KiB at a time. */
const LARGE_READS = '--blocking-factor=256';

export interface TarProcess {
  child: ChildProcessWithoutNullStreams;
  /** rejects with a one-line error if the program fails */
  done: Promise<void>;
}

/** `mayChange`: files may change while they are read, which `tar` reports by the code 1. */
export const spawnTarCreate = (folder: string, mayChange = false): TarProcess =>
  run('tar', ['-C', folder, ...KEPT, '--sparse', '-cf', '-', '.'], mayChange ? 1 : 0);

/**
 * Lists each entry with its block number on standard output. GNU tar keeps all files inside an empty folder:
 * it drops a leading slash, refuses `..`, and makes the links that lead out only at the end.
 */
export const spawnTarExtract = (folder: string): TarProcess =>
  run('tar', ['-C', folder, ...KEPT, LARGE_READS, '--block-number', '-xvpf', '-']);

/** Syncs the folder's file system. Otherwise a power cut could lose files that were reported as saved. */
export const syncFileSystemOf = (folder: string): Promise<void> => run('sync', ['-f', folder]).done;

function run(program: string, args: string[], highestCode = 0): TarProcess {
  const child = resetOomScore(spawn(program, args, { env: { ...process.env, LC_ALL: 'C' } }));
  // `done` reports why the program stopped reading.
  child.stdin.on('error', () => undefined);
  let said = '';
  child.stderr.on('data', (text) => {
    if (said.length < 1_000) said += text;
  });
  const done = new Promise<void>((resolve, reject) => {
    child.once('error', (error) => reject(new Error(`cannot run ${program}: ${error.message}`)));
    child.once('close', (code) => {
      if (code !== null && code <= highestCode) resolve();
      else reject(new Error(oneLine(said) || `${program} exited with code ${code}`));
    });
  });
  // The caller may have stopped waiting.
  done.catch(() => undefined);
  return { child, done };
}
