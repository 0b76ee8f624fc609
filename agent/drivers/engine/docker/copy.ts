import { basename } from 'node:path';
import { PassThrough } from 'node:stream';
import type { ContainerPathStat } from '../../../../protocol/base/contract/api.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { MAX_TIMER_MS } from '../../../base/waiting.ts';
import { type ContainerCopyOptions, fileInfoSession, OUTPUT_ONLY_SESSION } from '../copy.ts';
import type { ExecSession } from '../exec.ts';
import { waitForStreamDrain } from '../writing.ts';
import { type DockerApi, getField, nullIf404 } from './connection.ts';
import { asStdout } from './exec.ts';
import type { DockerObserver } from './observe.ts';

/** Copies files by Docker's archive calls, which need no program in the container. */
export async function dockerCopy(
  connection: DockerApi,
  id: string,
  { action, path }: ContainerCopyOptions,
  callMs: number,
): Promise<ExecSession> {
  const archive = archiveOf(id);
  if (action === 'look') return fileInfoSession(await look(connection, archive, path, callMs));
  if (action === 'write') return writing(connection, archive, path);
  const over = new AbortController();
  const tar = await connection.open(`read ${path}`, callMs, over.signal, { path: archive, query: { path } });
  return { ...OUTPUT_ONLY_SESSION, output: asStdout(tar), close: () => over.abort() };
}

/**
 * Returns the id of one of our containers. Rejects with one line if there is none, or if it lacks the path to
 * read.
 */
export async function findContainerForCopy(
  connection: DockerApi,
  observer: DockerObserver,
  name: string,
  { action, path }: ContainerCopyOptions,
  callMs: number,
): Promise<string> {
  const { id } = await observer.ours(name);
  if (action === 'read' && !(await look(connection, archiveOf(id), path, callMs)))
    throw new Error(`the container has no ${path}`);
  return id;
}

const archiveOf = (id: string): string => `/containers/${id}/archive`;

const STAT_HEADER = 'x-docker-container-path-stat';
/** bit for folders in Go's file modes */
const FOLDER_BIT = 2 ** 31;
const LINK_BIT = 2 ** 27;
/** bits for devices, pipes, sockets and files of unknown kinds */
const SPECIAL_BITS = [2 ** 26, 2 ** 25, 2 ** 24, 2 ** 19];

async function look(
  connection: DockerApi,
  archive: string,
  path: string,
  callMs: number,
): Promise<ContainerPathStat | null> {
  const request = { method: 'HEAD' as const, path: archive, query: { path } };
  const looking = connection.open(`look at ${path}`, callMs, new AbortController().signal, request);
  const answer = await looking.catch(nullIf404);
  if (!answer) return null;
  answer.resume();
  const stat: unknown = JSON.parse(Buffer.from(String(answer.headers[STAT_HEADER]), 'base64').toString());
  const mode = Number(getField(stat, 'mode'));
  const has = (bit: number): boolean => Math.floor(mode / bit) % 2 === 1;
  return {
    name: basename(path),
    isFolder: has(FOLDER_BIT),
    isSpecial: SPECIAL_BITS.some(has),
    linkTarget: has(LINK_BIT) ? String(getField(stat, 'linkTarget')) : null,
  };
}

/**
 * Sends the archive. The engine answers after it has unpacked everything, or earlier if it refuses; then it
 * reads no further.
 */
function writing(connection: DockerApi, archive: string, path: string): ExecSession {
  const tar = new PassThrough();
  const over = new AbortController();
  const answer = connection
    .open(`write to ${path}`, MAX_TIMER_MS, over.signal, {
      method: 'PUT',
      path: archive,
      query: { path, noOverwriteDirNonDir: 'true' },
      tar,
    })
    .then(
      (done) => void done.resume(),
      (error) => firstLineOf(error),
    )
    .finally(() => tar.destroy());
  return {
    ...OUTPUT_ONLY_SESSION,
    output: (async function* () {
      const problem = await answer;
      if (problem !== undefined) yield { stream: 'stderr', bytes: Buffer.from(problem) } as const;
    })(),
    exitCode: async () => ((await answer) === undefined ? 0 : 1),
    write: async (bytes) => {
      if (tar.writable && !tar.write(bytes)) await waitForStreamDrain(tar);
    },
    endInput: () => void tar.end(),
    close: () => over.abort(),
  };
}
