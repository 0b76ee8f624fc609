/**
 * Copying files from and to a container. Engines offer a copy as an exec session whose input or output is a
 * tar archive.
 */
import type { ContainerPathStat } from '../../../protocol/base/contract/api.ts';
import type { ExecSession } from './exec.ts';

export interface ContainerCopyOptions {
  /**
   * `look`: describe the path as JSON; `read`: the path and everything below it; `write`: unpack into that
   * folder
   */
  action: 'look' | 'read' | 'write';
  /** absolute */
  path: string;
}

/** Default methods for a session that has only output. */
export const OUTPUT_ONLY_SESSION: Omit<ExecSession, 'output'> = {
  exitCode: async () => 0,
  write: async () => undefined,
  endInput: () => undefined,
  resize: () => undefined,
  close: () => undefined,
};

/**
 * Returns a session that only reports the result of a write. `failure` resolves to a one-line error, or null.
 * `noteOf` returns a line for the user after a success.
 */
export const resultOnlySession = (
  failure: Promise<string | null>,
  noteOf?: () => string | undefined,
): ExecSession => ({
  ...OUTPUT_ONLY_SESSION,
  output: (async function* () {
    const why = (await failure) ?? noteOf?.();
    if (why) yield { stream: 'stderr', bytes: Buffer.from(why) } as const;
  })(),
  exitCode: async () => ((await failure) === null ? 0 : 1),
});

/**
 * Wraps work as a session without output, for data that travels by another connection. The work begins when
 * the output is read.
 */
export const workAsSession = (work: () => Promise<void>): ExecSession => ({
  ...OUTPUT_ONLY_SESSION,
  output: { [Symbol.asyncIterator]: () => ({ next: async () => ({ done: true, value: await work() }) }) },
});

/** Yields the output of a session that only gives data. Throws one line if it breaks off. */
export async function* readSessionOutput(session: ExecSession): AsyncIterable<Uint8Array> {
  for await (const { bytes } of session.output) yield bytes;
  await session.exitCode();
}

/**
 * Gives all of `source` to a session that only takes data, and waits for its result. Rejects as soon as
 * either fails. `count` gets the bytes so far.
 */
export async function feedSession(
  target: ExecSession,
  source: AsyncIterable<Uint8Array>,
  count?: (bytes: number) => void,
): Promise<void> {
  async function pour(): Promise<void> {
    let poured = 0;
    for await (const bytes of source) {
      await target.write(bytes);
      poured += bytes.length;
      count?.(poured);
    }
    target.endInput();
  }
  await Promise.all([pour(), awaitSessionSuccess(target)]).catch((error) => {
    target.close();
    throw error;
  });
}

/**
 * Waits for a session that only takes data. Rejects with the session's error line, prefixed by `host` if
 * given.
 */
export async function awaitSessionSuccess(session: ExecSession, host?: string): Promise<void> {
  let why = '';
  for await (const { bytes } of session.output) why += Buffer.from(bytes).toString();
  if ((await session.exitCode()) !== 0) throw new Error(host === undefined ? why : `${host}: ${why}`);
}

/** The session for a file that `look` has found; null if the path does not exist. */
export const fileInfoSession = (found: ContainerPathStat | null): ExecSession => ({
  ...OUTPUT_ONLY_SESSION,
  output: (async function* () {
    yield { stream: 'stdout', bytes: Buffer.from(JSON.stringify(found)) } as const;
  })(),
});
