/** The recorder with a real file and a virtual clock. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openUsageHistory } from '../../../agent/features/history/open.ts';
import { chooseUsageRange } from '../../../agent/features/history/range.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';

it('warns once while its file cannot be written, then keeps figures and restarts again', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'shoal-history-'));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] });
  const lines: string[] = [];
  let tell = (_event: MeshEvent): void => undefined;
  const history = openUsageHistory({
    dataDir,
    measure: async () => new Map([['host', [1, 2, 3, 4]]]),
    events: {
      onAdded(listener) {
        tell = listener;
        return () => undefined;
      },
    },
    log: (_level, line) => lines.push(line),
  });
  onTestFinished(() => {
    history.close();
    vi.useRealTimers();
    rmSync(dataDir, { recursive: true });
  });
  const read = () => history.read(chooseUsageRange(0, Date.now(), 1), null);
  const tickUntil = async (isSo: () => Promise<boolean> | boolean) => {
    do await Promise.all([vi.advanceTimersByTimeAsync(15_000), sleep(20)]);
    while (!(await isSo()));
  };
  mkdirSync(join(dataDir, 'usage.bin'));
  let ticks = 0;
  await tickUntil(() => lines.length > 0 && ++ticks > 3);
  expect(lines).toEqual([expect.stringMatching(/^usage history cannot be saved in .*usage.bin: EISDIR/)]);
  await expect(read()).rejects.toThrow(/usage.bin cannot be read/);
  rmSync(join(dataDir, 'usage.bin'), { recursive: true });
  await tickUntil(async () => (await read()).fault === null);
  tell({ kind: 'task.failed', service: 'web' } as MeshEvent);
  await tickUntil(async () => (await read()).series.has('service:web'));
  const { series } = await read();
  expect(series.get('host')).toMatchObject([{ means: [1, 2, 3, 4], restarts: 1 }]);
  expect(series.get('service:web')).toMatchObject([{ counts: [0, 0, 0, 0], restarts: 1 }]);
});
