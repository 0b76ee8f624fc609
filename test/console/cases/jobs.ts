/** The runs of a scheduled job. */
import { expect, it } from 'vitest';
import { type Bed, seriousFindings } from '../harness.ts';

const CHORES = `
services:
  sweep:
    image: sweep:1
    pull_policy: never
    command: [sh, -c, "exit 7"]
    x-shoal: { schedule: "0 0 29 2 *" }
`;

export function cases(bed: () => Bed): void {
  it('runs a scheduled job after a confirmation, and shows that the run has failed', async () => {
    await bed().deploy('chores', CHORES);
    const page = await bed().open('#/services/chores_sweep');
    await page.getByText('scheduled, no run yet').waitFor();
    await page.getByText('0 0 29 2 *').waitFor();
    await page.getByRole('button', { name: 'Run now' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Run now' }).click();
    await page.getByRole('table', { name: 'Runs' }).getByText('failed with code 7').waitFor();
    await page.getByText('last run has failed', { exact: true }).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await bed().open('#/alerts');
    for (const verb of ['Mute', 'Unmute']) {
      await page.getByRole('button', { name: `${verb} job-failed:chores_sweep`, exact: true }).click();
      await page.getByRole('dialog').getByRole('button', { name: verb }).click();
      await page.getByText('muted until').waitFor({ state: verb === 'Mute' ? 'visible' : 'detached' });
    }
    await bed().shoal('rm', '--stack', 'chores');
  });
}
