/**
 * Copying files from and to a container. Engines offer a copy as an exec session whose input or output is a tar
 * archive.
 */
import type { FileInfo } from '../../protocol/contract/api.ts';
import type { ExecSession } from './exec.ts';

export interface CopyOptions {
  /** `look`: describe the path as JSON; `read`: the path and everything below it; `write`: unpack into that folder */
  action: 'look' | 'read' | 'write';
  /** absolute */
  path: string;
}

/** Default methods for a session that has only output. */
export const OUTPUT_ALONE: Omit<ExecSession, 'output'> = {
  exitCode: async () => 0,
  write: async () => undefined,
  endInput: () => undefined,
  resize: () => undefined,
  close: () => undefined,
};

/** The result of a session that only takes data; `failure`: why that failed in one line, or null. */
export const resultOf = (failure: Promise<string | null>): Pick<ExecSession, 'output' | 'exitCode'> => ({
  output: (async function* () {
    const why = await failure;
    if (why !== null) yield { stream: 'stderr', bytes: Buffer.from(why) } as const;
  })(),
  exitCode: async () => ((await failure) === null ? 0 : 1),
});

/** Waits for a session that only takes data. Rejects with the session's error line, prefixed by `host` if given. */
export async function expectDone(session: ExecSession, host?: string): Promise<void> {
  let why = '';
  for await (const { bytes } of session.output) why += Buffer.from(bytes).toString();
  if ((await session.exitCode()) !== 0) throw new Error(host === undefined ? why : `${host}: ${why}`);
}

/** The session for a file that `look` has found; null if the path does not exist. */
export const foundFile = (found: FileInfo | null): ExecSession => ({
  ...OUTPUT_ALONE,
  output: (async function* () {
    yield { stream: 'stdout', bytes: Buffer.from(JSON.stringify(found)) } as const;
  })(),
});
