/**
 * The screens of stacks and services, and the changes that they offer. test/long/console/changes.test.ts has
 * the failures.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { confirm, endOf, enterImage, openDialog } from '../changes.ts';
import { type Bed, seriousFindings } from '../harness.ts';

const MARKUP = '<img src=x onerror=alert(1)>';

const SHOP = `
services:
  web:
    image: web:1
    pull_policy: never
    command: [sleep, "600"]
    stop_grace_period: 1s
    environment: { DB_PASSWORD: hunter2, "<b>MOTTO</b>": "${MARKUP}" }
    deploy:
      labels: { "<i>note</i>": "${MARKUP}" }
      placement: { constraints: [node.hostname != h3, "node.labels.zone != <b>x</b>"] }
      update_config: { monitor: 100ms, order: stop-first }
      rollback_config: { monitor: 100ms, order: stop-first }
`;

export function cases(bed: () => Bed): void {
  beforeAll(() => bed().deploy('store', SHOP));
  screens(bed);
  changes(bed);
}

function screens(bed: () => Bed): void {
  test('the list leads to a stack, its service and the bids for its task', async () => {
    const page = await bed().open('#/stacks');
    await page.getByRole('link', { name: 'Open stack store' }).click();
    await page.getByRole('table', { name: 'Tasks' }).getByText('running').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await page.getByRole('link', { name: 'store_web.1', exact: true }).click();
    await page.getByText(/^h[12] was chosen$/).waitFor();
    await page.getByText('h3 ruled out').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
  });

  test('settings hide values until they are asked for, and markup stays text', async () => {
    const page = await bed().open('#/services/store_web/settings');
    const variables = page.getByRole('region', { name: 'Environment' });
    await variables.getByText('DB_PASSWORD').waitFor();
    expect(await page.locator('main').textContent()).not.toMatch(/hunter2|onerror/);
    await page.getByRole('button', { name: 'Show values' }).click();
    await variables.getByText('hunter2').waitFor();
    const text = await page.locator('main').textContent();
    for (const markup of [MARKUP, '<b>MOTTO</b>', '<i>note</i>', '<b>x</b>']) expect(text).toContain(markup);
    expect(await page.locator('main :is(img, b, i)').count()).toBe(0);
    expect(await seriousFindings(page)).toEqual([]);
  });
}

function changes(bed: () => Bed): void {
  const inspect = async () => JSON.parse(await bed().shoal('inspect', '--json', 'store_web')).data.object;

  test('a restart gives the task a new container', async () => {
    const [before] = (await inspect()).tasks;
    const page = await bed().open('#/services/store_web');
    expect(await openDialog(page, 'Restart store_web.1', 'Downtime')).toContain('shoal restart store_web.1');
    expect(await seriousFindings(page)).toEqual([]);
    await confirm(page, 'Restart');
    expect(await endOf(page)).toMatch(/: done1 task restarted/);
    expect((await inspect()).tasks[0].containerId).not.toBe(before.containerId);
  });

  test('a new image warns of downtime, and a rollback takes it back', async () => {
    const page = await bed().open('#/services/store_web/versions');
    expect(await enterImage(page, 'web:2')).toContain('Yes: store_web does not answer');
    await page.getByText('shoal update store_web --image web:2').waitFor();
    await confirm(page, 'Update');
    expect(await endOf(page)).toMatch(/: done1 task is running/);
    await page.locator('main ins', { hasText: 'web:2' }).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    const said = await openDialog(page, 'Roll back to version 1', 'Downtime');
    expect(said).toContain('shoal rollback store_web --to 1');
    await confirm(page, 'Roll back');
    expect(await endOf(page)).toMatch(/back to version 1: done/);
    expect((await inspect()).tasks).toMatchObject([{ image: 'web:1', state: 'running' }]);
  });

  test('a failed change shows the last lines of its container as text', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-once-'));
    // Without attributes, whose values would be hidden as those of the command's options.
    const markup = '<script>alert(1)</script>';
    const script = `mkdir ${folder}/ran && exec sleep 600; echo '${markup}' $$TOKEN; echo Node.js; exit 1`;
    const web = {
      image: 'web:1',
      pull_policy: 'never',
      command: ['sh', '-c', script],
      environment: { TOKEN: 'a private token' },
      deploy: { update_config: { monitor: '1m' } },
    };
    await bed().deploy('once', JSON.stringify({ services: { web } }));
    onTestFinished(async () => {
      await bed().shoal('stack', 'rm', 'once');
      rmSync(folder, { recursive: true });
    });
    const page = await bed().open('#/services/once_web/versions');
    await enterImage(page, 'web:2');
    await confirm(page, 'Update');
    expect(await endOf(page)).toMatch(/: failed/);
    expect(await page.locator('.outcome pre').textContent()).toContain(`${markup} $TOKEN\nNode.js`);
    expect(await seriousFindings(page)).toEqual([]);
  });

  test('scaling is refused after a change by another client, and works once the service is read again', async () => {
    const page = await bed().open('#/services/store_web');
    await openDialog(page, 'Scale', 'Replicas');
    await page.getByLabel('Replicas').fill('3');
    await bed().shoal('scale', '-d', 'store_web=2');
    await page.getByText('store_web has changed since this dialog opened').waitFor();
    expect(await page.getByRole('dialog').getByRole('button', { name: 'Scale' }).isDisabled()).toBe(true);
    expect((await inspect()).desired).toBe(2);
    await page.getByRole('button', { name: 'Reload' }).click();
    await confirm(page, 'Scale');
    await page.reload();
    expect(await endOf(page)).toMatch(/Scale store_web to 3: doneall 3 tasks are running/);
    await bed().shoal('scale', '-d', 'store_web=1');
    await page.getByText('all 3 tasks are running').waitFor({ state: 'detached' });
  });
}
