/** The buttons that undo and keep the failover of a stack. */
import { expect, it } from 'vitest';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import { type Bed, seriousFindings } from '../harness.ts';

/** The task never becomes healthy, so it may be failed over from a live host. */
const COMPOSE = `
services:
  db:
    image: x
    command: sleep 1000
    volumes: ["rows:/data"]
    healthcheck: { test: "false", interval: 1s, start_period: 1h }
volumes: { rows: { x-shoal: { copies: 1, every: 2s } } }
`;
const POLL = { timeout: 60_000, interval: 500 };

export function cases(bed: () => Bed): void {
  const volume = async (): Promise<VolumeInfo> =>
    JSON.parse(await bed().shoal('volume', 'inspect', 'till_rows', '--json')).data;

  const setAside = async (): Promise<string[]> => [
    ...new Set((await bed().shoal('volume', 'ls', '--all')).match(/till_rows-aside-[\d-]+/g)),
  ];

  async function leftAfterDelete(): Promise<string[]> {
    await bed().shoal('failover', 'till', '--keep', '--delete', '--yes');
    return setAside();
  }

  async function failOverAnd(verb: string, cost: RegExp): Promise<void> {
    await expect
      .poll(() => bed().shoal('failover', 'till', '--force', '--yes', '--detach'), POLL)
      .toContain('fails over');
    await expect.poll(async () => (await volume()).copies.map(({ isUsed }) => isUsed), POLL).toEqual([true]);
    const page = await bed().open('#/alerts');
    const button = page.getByRole('button', { name: `${verb} the failover of till` });
    await button.click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText(cost).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await dialog.getByRole('button', { name: verb, exact: true }).click();
    await button.waitFor({ state: 'detached' });
  }

  it('undoes one failover and keeps the next, each after a question with its cost', async () => {
    await bed().deploy('till', COMPOSE, '--detach');
    const { host } = await volume();
    await failOverAnd('Undo', /till goes back to its data on h\d, and loses the writes since/);
    expect((await volume()).host).toBe(host);
    await failOverAnd('Keep', /till keeps its present data, without the writes from/);
    expect((await volume()).host).not.toBe(host);
    // Only the data that the undo has set aside is left. A host may set its old standby aside a moment later.
    await expect.poll(leftAfterDelete, POLL).toHaveLength(1);
    await bed().shoal('volume', 'rm', ...(await setAside()));
    await bed().shoal('rm', '--stack', 'till');
  });
}
