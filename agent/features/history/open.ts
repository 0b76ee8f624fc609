/**
 * Keeps the usage of this host and its services in `DATA/usage.bin`, once in each tick. No failure of the
 * file stops the agent.
 */
import { constants, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import { queueDiskWrite } from '../../base/background-writes.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { EventRing } from '../../loop/events.ts';
import { createUsageBuffer, readUsageRange, writeUsageTick } from './file.ts';
import { MAX_USAGE_SERIES } from './layout.ts';
import { HOST_USAGE_KEY, PEER_USAGE_PREFIX, SERVICE_USAGE_PREFIX } from './names.ts';
import {
  FIGURE_INDEXES,
  USAGE_TICK_MS,
  type UsageFigures,
  type UsagePoint,
  type UsageSample,
} from './point.ts';
import type { UsageRange } from './range.ts';

export interface StoredUsage {
  series: Map<string, (UsagePoint | null)[]>;
  /** why this host cannot record all figures now */
  fault: string | null;
}

export interface UsageHistory {
  /**
   * With null for `names`, reads this host and all its services and domains. Rejects with a one-line error if
   * the file cannot be read.
   */
  read(range: UsageRange, names: string[] | null): Promise<StoredUsage>;
  close(): void;
}

interface Sources {
  dataDir: string;
  measure(): Promise<Map<string, UsageFigures> | null>;
  events: Pick<EventRing, 'onAdded'>;
  log: Log;
}

const pathOf = (dataDir: string): string => join(dataDir, 'usage.bin');

export const deleteUsageHistory = (dataDir: string): void => rmSync(pathOf(dataDir), { force: true });

export function openUsageHistory({ dataDir, measure, events, log }: Sources): UsageHistory {
  const path = pathOf(dataDir);
  const scratch = createUsageBuffer();
  const restarts = new Map<string, number>();
  let fault: string | null = null;
  let lastTick: number | undefined;
  let [isBusy, isClosed] = [false, false];

  /** Returns the fault, if there is one. */
  async function record(tick: number): Promise<string | null> {
    const figures = await measure();
    if (!figures || isClosed || tick < 0) return fault;
    const samples = samplesOf(figures, restarts);
    restarts.clear();
    return queueDiskWrite(async () => {
      const file = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
      return noRoom(await writeUsageTick(file, scratch, tick, samples).finally(() => file.close()));
    });
  }

  async function onSecond(): Promise<void> {
    const tick = Math.floor(Date.now() / USAGE_TICK_MS);
    // Only one tick is written at a time: each call to a hung disk blocks one of Node's few IO threads.
    if (tick === lastTick || isBusy) return;
    [lastTick, isBusy] = [tick, true];
    const now = await record(tick - 1).catch(
      (error) => `usage history cannot be saved in ${path}: ${oneLineOf(error)}`,
    );
    if (now !== null && fault === null) log('warn', now);
    [fault, isBusy] = [now, false];
  }

  const stops = [
    everySeconds(1, () => void onSecond()),
    events.onAdded(({ kind, service }) => {
      if (kind !== 'task.failed' || service === null) return;
      for (const name of [HOST_USAGE_KEY, SERVICE_USAGE_PREFIX + service])
        restarts.set(name, (restarts.get(name) ?? 0) + 1);
    }),
  ];
  return {
    read: async (range, names) => ({ series: await readFile(path, range, names), fault }),
    close() {
      isClosed = true;
      for (const stop of stops) stop();
    },
  };
}

/** A service whose task has just failed may have no running container, and still gets a sample. */
function samplesOf(
  figures: Map<string, UsageFigures>,
  restarts: Map<string, number>,
): Map<string, UsageSample> {
  const sampleOf = (name: string): UsageSample => ({
    figures: figures.get(name) ?? FIGURE_INDEXES.map(() => null),
    restarts: restarts.get(name) ?? 0,
  });
  return new Map([...figures.keys(), ...restarts.keys()].map((name) => [name, sampleOf(name)]));
}

function noRoom(leftOut: string[]): string | null {
  const names = leftOut
    .filter((name) => name.startsWith(SERVICE_USAGE_PREFIX))
    .map((name) => name.slice(SERVICE_USAGE_PREFIX.length));
  if (names.length === 0) return null;
  return `the usage of ${shortList(names, 1)} is not recorded, since a host stores at most ${MAX_USAGE_SERIES} series: run fewer services on it`;
}

async function readFile(
  path: string,
  range: UsageRange,
  names: string[] | null,
): Promise<StoredUsage['series']> {
  const isWanted = (name: string) => names?.includes(name) ?? !name.startsWith(PEER_USAGE_PREFIX);
  try {
    const file = await open(path, 'r');
    return await readUsageRange(file, range, isWanted).finally(() => file.close());
  } catch (error) {
    if (Object(error).code === 'ENOENT') return new Map();
    throw new Error(`${path} cannot be read: ${oneLineOf(error)}`);
  }
}
