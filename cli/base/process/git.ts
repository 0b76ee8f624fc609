/** Asks git who ships which commit. Whatever git cannot tell is left out, and never fails a command. */
import { execFile } from 'node:child_process';
import type { Io } from '../io.ts';

type Place = Pick<Io, 'cwd' | 'env'>;

const MAX_WAIT_MS = 2_000;

/** A git that is missing, fails or hangs is not `isDone`, but may have printed something. */
function git({ cwd, env }: Place, ...args: string[]): Promise<{ text: string; isDone: boolean }> {
  const options = { cwd, env, timeout: MAX_WAIT_MS, killSignal: 'SIGKILL' } as const;
  const answer = new Promise<{ text: string; isDone: boolean }>((resolve) => {
    execFile('git', ['--no-optional-locks', ...args], options, (error, stdout) =>
      resolve({ text: stdout.trim(), isDone: !error }),
    );
  });
  return answer.catch(() => ({ text: '', isDone: false }));
}

export async function gitUserName(place: Place): Promise<string | undefined> {
  const { text, isDone } = await git(place, 'config', 'user.name');
  return isDone && text ? text : undefined;
}

/**
 * Returns the short hash, with `+changes` if tracked files differ from it, or with `+unchecked` if git has
 * not found that out in time.
 */
export async function gitCommit(place: Place): Promise<string | undefined> {
  const [head, status] = await Promise.all([
    git(place, 'rev-parse', '--short', '--verify', 'HEAD'),
    git(place, 'status', '--porcelain', '--untracked-files=no', '--no-renames'),
  ]);
  if (!head.isDone) return undefined;
  if (status.text) return `${head.text}+changes`;
  return status.isDone ? head.text : `${head.text}+unchecked`;
}
