/** The table of backups on a schedule. */

import type { Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { createRestoreOffer } from '../../../protocol/base/words/restore.ts';
import { type Bed, newTab, seriousFindings, visit } from '../harness.ts';

const COMPOSE = `
services:
  db: { image: x, command: sleep 1000, volumes: ["rows:/data"] }
volumes: { rows: { x-shoal: { backup: { to: /mnt/backups, schedule: "0 0 29 2 *", password: pass } } } }
secrets: { pass: { content: hush } }
`;

const GUARDED = `
services:
  db: { image: x, command: sleep 1000, volumes: ["rows:/data"] }
volumes: { rows: {} }
secrets: { pass: { content: hush } }
x-shoal: { backup: { to: /mnt/backups, schedule: "0 0 29 2 *", password: pass, before_release: true } }
`;
const RESTORE = createRestoreOffer('guarded', { backupAt: 0, volumes: 'guarded_rows' });
const DEPLOY = {
  number: 2,
  at: '2026-03-01T03:00:00Z',
  by: 'h1',
  caller: null,
  services: [],
  restore: RESTORE,
};

/**
 * Answers like an agent whose backup succeeds, which needs restic. Returns the routes of the requests for an
 * update.
 */
async function playBackup(page: Page): Promise<string[]> {
  const routes: string[] = [];
  await page.routeWebSocket(/socket/, (tab) => {
    const server = tab.connectToServer();
    tab.onMessage((message) => {
      const request = JSON.parse(String(message));
      const { id, route = '' } = request;
      const answer = (type: string, value?: object) => tab.send(JSON.stringify({ type, id, value }));
      if (route === 'GET /stacks/:stack/history') return answer('end', { data: [DEPLOY] });
      if (route.endsWith('/plan')) return server.send(JSON.stringify(request));
      if (route.startsWith('POST')) routes.push(route);
      if (routes.length === 3) Object.assign(request.input ?? {}, { query: { noBackup: true } });
      if (!route.endsWith('before-release')) return server.send(JSON.stringify(request));
      answer('line', { result: { data: {} } });
      answer('end');
    });
  });
  return routes;
}

export function cases(bed: () => Bed): void {
  it('shows the backups of a stack, and why one that it has begun has failed', async () => {
    await bed().deploy('saved', COMPOSE, '--detach');
    const page = await bed().open('#/stacks/saved');
    await page.getByRole('cell', { name: 'never' }).waitFor();
    await page.getByRole('button', { name: 'Back up now: saved_rows' }).click();
    await page
      .getByRole('dialog')
      .getByText(/The files of saved_rows are saved from h/)
      .waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Make a backup' }).click();
    // The agents of this test have the process engine.
    await page.getByText(/The last attempt failed: .*restic needs Docker/).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await bed().shoal('rm', '--stack', 'saved');
  });

  it('takes a backup before a new image, and shows the way back to it', async () => {
    async function changeImage(page: Page): Promise<void> {
      await page.getByRole('button', { name: 'Change image' }).click();
      await page.getByRole('dialog').getByRole('textbox').fill('x:2');
      await page.getByRole('dialog').getByRole('textbox').blur();
      await page.getByRole('dialog').getByRole('button', { name: 'Update' }).click();
    }
    await bed().deploy('guarded', GUARDED, '--detach');
    onTestFinished(async () => void (await bed().shoal('rm', '--stack', 'guarded')));
    const first = await bed().open('#/stacks/guarded');
    await first.getByText('Also backed up before each release').waitFor();
    await first.getByRole('cell', { name: 'running' }).first().waitFor();
    await changeImage(await bed().open('#/services/guarded_db/versions'));
    await first.getByText(/restic needs Docker.*guarded is unchanged/).waitFor();

    const page = await newTab(bed().browser);
    onTestFinished(() => page.close());
    const routes = await playBackup(page);
    await visit(page, bed().console.url);
    await page.evaluate("location.hash = '#/services/guarded_db/versions'");
    await changeImage(page);
    await page.getByText('Update guarded_db to x:2').waitFor();
    expect(routes.map((route) => route.split('/').at(-1))).toEqual(['update', 'before-release', 'update']);
    await page.evaluate("location.hash = '#/stacks/guarded/deploys'");
    await page.getByText(RESTORE.command).waitFor();
    await page.getByText(`You lose ${RESTORE.loses}.`).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
  });
}
