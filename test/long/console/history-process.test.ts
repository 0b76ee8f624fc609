// Past usage with the engine `process:`, which `npm start` uses.
import { afterAll, expect, it } from 'vitest';
import { summaryOf } from '../../../cli/base/words/history.ts';
import type { UsageHistoryInfo } from '../../../protocol/base/contract/history.ts';
import { deploy, endAll, on, twoHosts } from '../../cli/hosts.ts';

afterAll(endAll);

it('keeps the CPU time of short-lived children, and no traffic', async () => {
  const [first] = await twoHosts();
  await deploy(first, 'work', 'global', 'while sleep 1; do head -c 3000000 /dev/zero | md5sum; done');
  const past = async (): Promise<UsageHistoryInfo> =>
    JSON.parse((await on(first, 'top', '--since', '1h', '--json')).out).data;
  const work = async () => (await past()).services.find(({ hosts }) => hosts.length === 2)?.usage;
  await expect
    .poll(async () => summaryOf((await work())?.cpuMille ?? [])?.peak ?? 0, { interval: 2_000 })
    .toBeGreaterThan(2);
  expect(summaryOf((await work())!.memoryBytes)?.peak).toBeGreaterThan(0);
  expect(summaryOf((await work())!.sentBytesPerSecond)).toBeNull();
});
