/** The table of backups on a schedule. */
import { expect, it } from 'vitest';
import { type Bed, seriousFindings } from '../harness.ts';

const COMPOSE = `
services:
  db: { image: x, command: sleep 1000, volumes: ["rows:/data"] }
volumes: { rows: { x-shoal: { backup: { to: /mnt/backups, schedule: "0 0 29 2 *", password: pass } } } }
secrets: { pass: { content: hush } }
`;

export function cases(bed: () => Bed): void {
  it('shows the backups of a stack, and why one that it has begun has failed', async () => {
    await bed().deploy('saved', COMPOSE, '--detach');
    const page = await bed().open('#/stacks/saved');
    await page.getByRole('cell', { name: 'never' }).waitFor();
    await page.getByRole('button', { name: 'Back up now: saved_rows' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Make a backup' }).click();
    // The agents of this test have the process engine.
    await page.getByText(/The last attempt failed: .*restic needs Docker/).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await bed().shoal('rm', '--stack', 'saved');
  });
}
