/**
 * The charts and the route of past usage. The past is written into the hosts' files, since a test cannot wait
 * for it.
 */
import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createUsageBuffer, writeUsageTick } from '../../../agent/features/history/file.ts';
import { USAGE_TICK_MS } from '../../../agent/features/history/point.ts';
import { summaryOf } from '../../../cli/base/words/history.ts';
import { createClient } from '../../../cli/connection/client/client.ts';
import type { ApiRoutes } from '../../../protocol/base/contract/api.ts';
import type { Host } from '../../cli/hosts.ts';
import { type Bed, seriousFindings } from '../harness.ts';

const STACK = 'services: {app: {image: x, command: [sleep, "600"], deploy: {replicas: 0}}}';
const TEN_DAYS_AGO = Math.floor(Date.now() / USAGE_TICK_MS) - 10 * 5_760;

async function writePast({ dir }: Host, series: string, cpuMille: number): Promise<void> {
  const file = await open(join(dir, 'data', 'usage.bin'), constants.O_RDWR | constants.O_CREAT);
  const sample = { figures: [cpuMille, 2 ** 20, null, null], restarts: 2 };
  await writeUsageTick(file, createUsageBuffer(), TEN_DAYS_AGO, new Map([[series, sample]])).finally(() =>
    file.close(),
  );
}

export function cases(bed: () => Bed): void {
  const ask = async (query: ApiRoutes['GET /history']['query']) =>
    (await createClient(bed().hosts[0]!.socket).call('GET /history', { query })).data;

  test("a service's charts add up its hosts, and say in words what they show", async () => {
    await bed().deploy('past', STACK);
    for (const host of bed().hosts.slice(1)) await writePast(host, 'service:past_app', 250);
    const page = await bed().open('#/services/past_app/usage');
    await page.getByText('No metrics in the last hour').waitFor();
    await page.getByRole('button', { name: '35 d' }).click();
    await page
      .getByRole('img', { name: /CPU: mean 50 %, peak 50 %.* 1 of / })
      .locator('canvas')
      .waitFor();
    await page.getByRole('img', { name: /Restarts: 4 in total/ }).waitFor();
    await page.getByText('Not measured in this period').waitFor();
    expect(await page.getByRole('img', { name: /Replicas/ }).count()).toBe(0);
    expect(await seriousFindings(page)).toEqual([]);
  });

  test('a service with autoscale shows its bounds, and has a chart of its replicas', async () => {
    await bed().deploy(
      'auto',
      'services: {app: {image: x, command: [sleep, "600"], x-shoal: {autoscale: {max: 3}}}}',
    );
    const page = await bed().open('#/services/auto_app');
    await page.getByText('It runs 1 to 3 replicas, with a target of 0.6 cores each.').waitFor();
    await page.getByText('1/1 (auto 1-3) running').first().waitFor();
    for (const host of bed().hosts.slice(1)) await writePast(host, 'replicas:auto_app', 1);
    await writePast(bed().hosts[1]!, 'service:auto_app', 250);
    const usage = await bed().open('#/services/auto_app/usage');
    await usage.getByRole('button', { name: '35 d' }).click();
    await usage
      .getByRole('img', { name: /Replicas: .*peak 2,/ })
      .locator('canvas')
      .waitFor();
  });

  test('a removed service is found by its name, and a wrong question gets one line', async () => {
    await writePast(bed().hosts[2]!, 'service:past_gone', 70);
    const { services } = await ask({ service: 'past_gone', sinceMs: 0 });
    expect(services.map(({ hosts, usage }) => [hosts, summaryOf(usage.cpuMille)?.sum])).toEqual([
      [['h3'], 70],
    ]);
    await expect(ask({ service: 'past_never' })).rejects.toThrow('no such service: past_never');
    await expect(ask({ host: 'h9' })).rejects.toThrow('no such host: h9');
    await expect(ask({ points: 0 })).rejects.toThrow('points=0: give 1 to 100');
    await expect(ask({ sinceMs: Date.now() + 3_600_000 })).rejects.toThrow('the start is in the future');
  });
}
