/** What protects the volumes of a stack, and their buttons once their host is lost. */
import type { ChildProcess } from 'node:child_process';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import { createHost, endAgent, inviteOf, on, startAgent } from '../../cli/hosts.ts';
import { usersFlags } from '../../cli/user-socket.ts';
import { type Bed, newTab, seriousFindings, visit } from '../harness.ts';

const COMPOSE = `
services:
  db: { image: x, command: sleep 1000, volumes: ["rows:/data"] }
  web: { image: x, command: sleep 1000, volumes: ["files:/data"] }
  cache: { image: x, command: sleep 1000, volumes: ["keys:/data"] }
  wiki: { image: x, command: sleep 1000, volumes: ["pages:/data"] }
volumes:
  pages: {}
  rows: { x-shoal: { copies: 1, failover: unfenced, after: 1h } }
  files: { x-shoal: { backup: { to: /mnt/backups, schedule: "0 0 29 2 *", password: pass } } }
  keys: {}
secrets: { pass: { content: hush } }
`;

const AT = '2026-03-01T03:00:00Z';
const OF_STACK: BackupInfo = {
  name: 'safe',
  kind: 'stack',
  isOfMesh: true,
  stack: 'safe',
  to: '/mnt/mesh',
  schedule: '@daily',
  timezone: 'UTC',
  keep: null,
  volumes: ['safe_keys'],
  leftOut: [],
  state: 'ok',
  error: null,
  next: null,
  last: { id: 'a', at: AT, tookMs: 1, pauseMs: 1, bytes: 1, addedBytes: 1, warning: null },
  count: 1,
  backups: [],
};
const OF_MESH: BackupInfo = {
  ...OF_STACK,
  name: '@mesh',
  kind: 'mesh',
  stack: null,
  volumes: [],
  isHeld: true,
};

const RESTORE = { id: 'a', title: 'restore', state: 'done', about: { action: 'restore', name: 'safe_keys' } };

/** Answers the requests that need restic, which the process engine cannot run. */
const playRestic = (page: Page) =>
  page.routeWebSocket(/socket/, (tab) => {
    const server = tab.connectToServer();
    let isRestored = false;
    tab.onMessage((message) => {
      const { id, route } = JSON.parse(String(message));
      const answer = (type: string, value?: object) => tab.send(JSON.stringify({ type, id, value }));
      if (route === 'GET /backups') return answer('end', { data: [OF_STACK, OF_MESH] });
      isRestored ||= route === 'POST /volumes/:volume/restore';
      if (route === 'GET /operations') return answer('end', { data: isRestored ? [RESTORE] : [] });
      if (!['POST /volumes/:volume/restore', 'GET /operations/:operation'].includes(route))
        return server.send(message);
      answer('line', { result: { data: { volume: 'safe_keys', host: 'h1', at: AT, notes: [] } } });
      answer('end');
    });
  });

export function cases(bed: () => Bed): void {
  let agent: ChildProcess;
  const row = (name: RegExp) => bed().page.getByRole('row', { name }).waitFor();

  beforeAll(async () => {
    const fourth = await createHost('h4');
    agent = await startAgent(fourth, ['--socket', fourth.socket, ...usersFlags(fourth.dir)]);
    expect(await on(fourth, 'join', await inviteOf(bed().hosts[0]!))).toMatchObject({ code: 0 });
    for (const host of ['h1', 'h2', 'h3']) await bed().shoal('host', 'pause', host);
    await bed().deploy('safe', COMPOSE, '--detach');
    for (const host of ['h1', 'h2', 'h3']) await bed().shoal('host', 'activate', host);
  });
  afterAll(() => bed().shoal('stack', 'rm', 'safe'));

  it('shows the standby, the failover and the backup of each volume', async () => {
    const page = await bed().open('#/volumes');
    await row(/safe_keys h4 in use no backup safe_cache/);
    await page.getByRole('navigation', { name: 'Screens' }).getByRole('link', { name: 'Stacks' }).click();
    await page.getByRole('link', { name: 'Open stack safe' }).click();
    await row(/safe_rows h4 in use h[123]: standby, \d+ s old automatic, not fenced no backup$/);
    await row(/safe_files h4 in use no standby no backup yet$/);
    await page.getByRole('region', { name: 'Risks' }).getByText('failover: fenced').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
  });

  it('offers a way out for each volume of a lost host', async () => {
    for (const host of ['h1', 'h4']) await bed().shoal('volume', 'move', 'safe_pages', '--to', host);
    // On loopback a dead host still refuses connections, so it is lost only once it is removed.
    await endAgent(agent, 'SIGKILL');
    await bed().shoal('host', 'rm', '--force', 'h4');
    const page = await bed().open('#/volumes');
    const dialog = page.getByRole('dialog');
    await page.getByRole('button', { name: 'Recover safe_keys' }).click();
    await dialog.getByText(/shoal volume forget safe_keys --host h4/).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await page.keyboard.press('Escape');
    await bed().open('#/alerts');
    await page.getByRole('button', { name: 'Recover safe', exact: true }).first().click();
    await dialog
      .getByText(/safe_pages gets an earlier copy on h1. You lose all writes since .* UTC/)
      .waitFor();
    await dialog.getByText(/safe_rows gets the standby copy on h[123]/).waitFor();
    // The agents of this test have the process engine.
    await dialog.getByText(/safe_files keeps waiting: .*restic needs Docker/).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await dialog.getByRole('button', { name: 'Recover', exact: true }).click();
    await dialog.getByText('safe_rows has got the standby copy').waitFor();
    await dialog.getByText(/safe_files keeps waiting/).waitFor();
    await page.keyboard.press('Escape');
    await bed().open('#/volumes');
    await page.getByText(/^Recover safe: /).waitFor();
    await row(/^safe_rows h[123] in use/);
    await row(/^safe_pages h1 in use/);
    await bed().open('#/secrets');
    await row(/safe_pass.*restic key passwd/);
  });

  it("shows the mesh's repository, and the result of a restore", async () => {
    const page = await newTab(bed().browser);
    onTestFinished(() => page.close());
    await playRestic(page);
    await visit(page, bed().console.url);
    await page.getByRole('link', { name: 'safe', exact: true }).click();
    await page.getByRole('row', { name: /^safe stack ok .*the mesh's repository/ }).waitFor();
    await page.getByRole('row', { name: /^@mesh settings, users and secrets paused/ }).waitFor();
    await page.getByRole('button', { name: 'Restore safe_keys' }).click();
    await page.getByText('You lose the writes since 2026-03-01 03:00:00 UTC.').waitFor();
    await page.getByRole('button', { name: 'Restore the volume' }).click();
    await page.getByText('Restored safe_keys on h1, as it was at 2026-03-01 03:00:00 UTC.').waitFor();
  });
}
