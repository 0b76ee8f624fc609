import type { ObservedContainer } from '../../../../protocol/base/engine.ts';
import { LAST_LINE_LOOKBACK, lastLogLineOf } from '../last-words.ts';
import type { DockerApi } from './connection.ts';
import { readContainerLogs } from './logs.ts';

/** Adds the last line of output to ended containers. */
export interface LastLogLineReader {
  add(container: ObservedContainer): Promise<ObservedContainer>;
  forget(id: string): void;
}

/** A slow log delays the report of an end by at most this long. */
const READ_MS = 1_000;

export function lastLogLineReader(connection: DockerApi): LastLogLineReader {
  /** cached by container id and exit time, because a user may start an exited container again by hand */
  const known = new Map<string, { endedAt: number | undefined; line: string | undefined }>();

  async function read(container: ObservedContainer): Promise<string | undefined> {
    const options = { follow: false, tail: LAST_LINE_LOOKBACK, signal: AbortSignal.timeout(READ_MS) };
    return lastLogLineOf(readContainerLogs(connection, container, options, READ_MS)).catch(() => undefined);
  }

  return {
    async add(container) {
      const { id, state, endedAt } = container;
      if (state !== 'exited') return container;
      const last = known.get(id);
      const line = last?.endedAt === endedAt ? last?.line : await read(container);
      known.set(id, { endedAt, line });
      return line === undefined ? container : { ...container, lastLine: line };
    },
    forget: (id) => void known.delete(id),
  };
}
