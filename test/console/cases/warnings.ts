/** What the confirmations of a service say about downtime, data and failures. */
import { beforeAll, expect, test } from 'vitest';
import { confirm, endOf, enterImage, openDialog } from '../changes.ts';
import type { Bed } from '../harness.ts';

const STACK = `
services:
  db:
    image: db:1
    pull_policy: never
    command: [sleep, "600"]
    volumes: ["data:/data"]
    deploy: { update_config: { monitor: 100ms, failure_action: rollback } }
volumes: { data: {} }
`;

export function cases(bed: () => Bed): void {
  beforeAll(() => bed().deploy('warned', STACK));

  test('a service with data gets a warning of downtime, and can be scaled', async () => {
    const page = await bed().open('#/services/warned_db');
    const said = await enterImage(page, 'db:2');
    expect(said).toMatch(
      /Yes: warned_db does not answer.*The data in warned_data is kept.*rolls back to its current/,
    );
    await page.keyboard.press('Escape');
    await openDialog(page, 'Scale', 'Replicas');
    await page.getByLabel('Replicas').fill('2');
    await confirm(page, 'Scale');
    expect(await endOf(page)).toContain('all 2 tasks are running');
    await bed().shoal('rm', '--stack', 'warned');
  });
}
