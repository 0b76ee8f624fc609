/** Copies files between this machine and a task. */
import { PassThrough } from 'node:stream';
import { badRequest, CommandError, UsageError } from '../../base/failure.ts';
import type { Sink } from '../../base/io.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { localSource, localTarget, packLocal, unpackLocal } from './here.ts';
import { isContents, placeFor } from './place.ts';
import { rebase } from './rebase.ts';
import { containerPath, containerTarget, copyInTask, statInTask } from './there.ts';

interface InTask {
  target: string;
  path: string;
}

/**
 * Reads `web.2:/etc/hosts`; null for a path on this machine. A path with a colon must begin with a slash or a
 * dot.
 */
export const parseTaskPath = (text: string): InTask | null => {
  const at = text.indexOf(':');
  if (at < 0 || /^[/.]/.test(text)) return null;
  const [target, path] = [text.slice(0, at), text.slice(at + 1)];
  if (target === '' || path === '')
    throw new UsageError(`${text}: write SERVICE:/PATH or SERVICE.REPLICA:/PATH`);
  return { target, path };
};

/** Writes the task's files into `tar`. Fails when `tar` is closed, which ends the copy. */
const sinkOf = (tar: PassThrough): Sink => ({
  write(data) {
    if (tar.destroyed) throw badRequest('the copy was stopped');
    return tar.write(data);
  },
  once(_, listener) {
    const done = (): void => {
      tar.off('drain', done).off('close', done);
      listener();
    };
    tar.on('drain', done).on('close', done);
  },
});

const copyOut = async (context: Context, { target, path }: InTask, to: string): Promise<void> => {
  const { io } = context;
  const source = await statInTask(context, target, containerPath(path));
  if (!source)
    throw new CommandError({
      code: 'NOT_FOUND',
      message: `${containerPath(path)} does not exist in ${target}`,
    });
  const request = { target, path: containerPath(path), action: 'read' } as const;
  if (to === '-') {
    if (io.stdout.isTTY)
      throw new UsageError('cannot write a tar to a terminal: redirect it to a file or a program');
    return copyInTask(context, request, { stdout: io.stdout });
  }
  const place = placeFor({ ...source, isContents: isContents(path) }, localTarget(io.cwd, to));
  const tar = new PassThrough();
  const reading = copyInTask(context, request, { stdout: sinkOf(tar) }).then(() => void tar.end());
  try {
    await Promise.all([reading, unpackLocal(tar, place)]);
  } finally {
    tar.destroy();
  }
};

const copyIn = async (context: Context, from: string, { target, path }: InTask): Promise<void> => {
  const { io } = context;
  if (from === '-') {
    const { path: folder, found } = await containerTarget(context, target, path);
    if (!found?.isFolder)
      throw badRequest(`${target} has no folder ${folder}: specify an existing one to unpack the tar in`);
    return copyInTask(context, { target, path: folder, action: 'write' }, { stdin: io.stdin });
  }
  const source = localSource(io.cwd, from);
  const there = await containerTarget(context, target, path);
  const { folder, name } = placeFor(source, there);
  if (!there.found && !(await containerTarget(context, target, folder)).found?.isFolder)
    throw new CommandError({ code: 'NOT_FOUND', message: `${target} has no folder ${folder}` });
  const { tar, ended } = packLocal(source.path);
  await copyInTask(
    context,
    { target, path: folder, action: 'write' },
    { stdin: rebase(tar, name, source.name) },
  );
  await ended;
};

/** Turns the name before a path's colon into the tasks to read or to write. */
type FindTasks = (name: string, isWritten: boolean) => Promise<string[]>;

export const copy = async (
  context: Context,
  from: string,
  to: string,
  find: FindTasks = async (name) => [name],
): Promise<void> => {
  const [source, target] = [parseTaskPath(from), parseTaskPath(to)];
  if (source && target)
    throw new UsageError('both paths are in tasks: copy to this machine first, then to the other task');
  if (!source && !target)
    throw new UsageError(
      'neither path is in a task: write SERVICE:/PATH or SERVICE.REPLICA:/PATH for one of them',
    );
  if (source)
    for (const task of await find(source.target, false))
      await copyOut(context, { ...source, target: task }, to);
  if (target)
    for (const task of await find(target.target, true))
      await copyIn(context, from, { ...target, target: task });
  if (context.json && to !== '-') sayJson(context, { data: { from, to } });
};
