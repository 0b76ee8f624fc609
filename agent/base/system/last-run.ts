/** Records this run of the agent in a file, from which the next run learns how this one ended. */
import { readFileSync, rmSync, statSync } from 'node:fs';
import { utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { AgentStart } from '../../../protocol/views/events/start.ts';
import { queueDiskWrite } from '../background-writes.ts';
import { writeStateFile } from '../state-file.ts';
import { everySeconds } from './periodic.ts';

/** The file's time is the last sign of life. */
const TOUCH_EVERY_S = 30;

const shape = z.object({ boot: z.string(), version: z.string(), hasStopped: z.boolean() });
type Run = z.infer<typeof shape>;

const pathOf = (dataDir: string): string => join(dataDir, 'last-run');

export const deleteAgentRunRecord = (dataDir: string): void => rmSync(pathOf(dataDir), { force: true });

function causeOf(last: Run, now: Omit<Run, 'hasStopped'>): AgentStart['cause'] {
  if (last.boot !== now.boot) return last.hasStopped ? 'reboot' : 'power-cut';
  if (!last.hasStopped) return 'killed';
  return last.version === now.version ? 'restart' : 'upgrade';
}

/**
 * Notes that this run has begun. `start` is undefined without a note of the last one. Call `end` at an
 * orderly stop.
 */
export function openAgentRunRecord(
  dataDir: string,
  now: Omit<Run, 'hasStopped'>,
): { start?: AgentStart; end(): void } {
  const path = pathOf(dataDir);
  const start = tryOr(undefined, () => ({
    cause: causeOf(shape.parse(JSON.parse(readFileSync(path, 'utf8'))), now),
    awayMs: Date.now() - statSync(path).mtimeMs,
  }));
  // A full disk must not keep the agent from starting.
  const write = (hasStopped: boolean): void =>
    tryOr(undefined, () => writeStateFile(path, JSON.stringify({ ...now, hasStopped }), { sync: true }));
  write(false);
  const stopTouching = everySeconds(
    TOUCH_EVERY_S,
    () => void queueDiskWrite(() => utimes(path, new Date(), new Date())).catch(() => undefined),
  );
  return {
    start,
    end() {
      stopTouching();
      write(true);
    },
  };
}
