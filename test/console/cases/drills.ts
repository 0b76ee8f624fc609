/** The table of drills. */
import { expect, it } from 'vitest';
import { type Bed, seriousFindings } from '../harness.ts';

const COMPOSE = `
services:
  db: { image: x, command: sleep 1000 }
x-shoal: { drill: { schedule: "0 0 29 2 *" } }
`;

export function cases(bed: () => Bed): void {
  it('shows the drills of a stack, and why one that it has begun has failed', async () => {
    await bed().deploy('drilled', COMPOSE);
    const page = await bed().open('#/stacks/drilled');
    await page.getByRole('cell', { name: 'never' }).waitFor();
    await page.getByRole('button', { name: 'Drill now: drilled' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Run a drill' }).click();
    // The agents of this test have the process engine.
    await page
      .getByRole('dialog')
      .getByText(/needs a host that has the overlay network/)
      .waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('cell', { name: /failed/ }).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await bed().shoal('rm', '--stack', 'drilled');
  });
}
