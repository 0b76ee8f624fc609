/** Asks git who ships which commit. Whatever git cannot tell is left out, and never fails a command. */
import { execFile } from 'node:child_process';
import type { Io } from '../io.ts';

type Place = Pick<Io, 'cwd' | 'env'>;

/** Guards depend on git's answers, so a busy machine must have the time to give them. */
export const MAX_GIT_MS = 10_000;
/** Only a mark in the history depends on `git status`, which is slow in a large checkout. */
const MAX_STATUS_MS = 2_000;

/** A git that is missing, fails or hangs is not `isDone`, but may have printed something. */
function git({ cwd, env }: Place, ...args: string[]): Promise<{ text: string; isDone: boolean }> {
  const timeout = args[0] === 'status' ? MAX_STATUS_MS : MAX_GIT_MS;
  const options = { cwd, env, timeout, killSignal: 'SIGKILL' } as const;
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

/** CI often checks out no branch, so the nearest one that has the commit counts, without its remote. */
async function gitBranch(place: Place): ReturnType<typeof git> {
  const current = await git(place, 'branch', '--show-current');
  if (current.text || !current.isDone) return current;
  const branches = ['--refs=refs/heads/*', '--refs=refs/remotes/*', '--exclude=*/HEAD'];
  const { text, isDone } = await git(place, 'name-rev', '--name-only', ...branches, 'HEAD');
  return { text: text.replace(/^undefined$|^remotes\/[^/]+\/|[~^].*/g, ''), isDone };
}

/** Returns the time of the commit, and its branch if it has one. */
export async function gitPosition(place: Place): Promise<{ committedAt?: number; branch?: string }> {
  const [head, branch] = await Promise.all([
    git(place, 'rev-list', '--timestamp', '--max-count=1', 'HEAD', '--'),
    gitBranch(place),
  ]);
  const committedAt = Number.parseInt(head.text, 10) * 1_000;
  return branch.isDone && Number.isSafeInteger(committedAt) ? { committedAt, branch: branch.text } : {};
}
