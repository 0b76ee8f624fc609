/** Each screen is reloaded while an update and a move are under way, and is then narrowed to a phone. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { volumeFolder } from '../../cli/hosts.ts';
import { confirm, enterImage } from '../changes.ts';
import { type Bed, openLink, type RunningConsole, socketFlags, startConsole, visit } from '../harness.ts';

const COMPOSE = `
services:
  web:
    image: web:1
    pull_policy: never
    command: [sh, -c, "echo ready; exec sleep 1000"]
    stop_grace_period: 1s
    secrets: [password_of_the_database]
    deploy: { replicas: 2, update_config: { monitor: 100ms } }
  db: { image: x, command: sleep 1000, volumes: ["rows_of_the_database:/data"] }
volumes: { rows_of_the_database: {} }
secrets: { password_of_the_database: { content: hush } }
`;
const VOLUME = 'busy_rows_of_the_database';

/** Addresses of the screens, each with a text that it shows during the changes. */
const SIGNS: Record<string, string | RegExp> = {
  '#/?whatif=h2&drain=true&with=h3': 'shoal whatif --drain h2,h3',
  '#/stacks/busy': 'no standby',
  '#/stacks/busy/deploys': 'busy_web',
  '#/services/busy_web': 'Update busy_web to web:2: in progress',
  '#/services/busy_web/logs?q=ready': 'ready',
  '#/shell/busy_db.1': 'connected',
  '#/alerts': 'No alert targets',
  '#/timeline?service=busy_web': /busy_web/,
  '#/logs?of=stack:busy&q=ready': 'ready',
  '#/domains': 'No domains',
  '#/secrets': 'busy_password_of_the_database',
  '#/users': 'No users',
  '#/invites': /^in \d/,
};

const partsOutOfView = (page: Page): Promise<string[]> =>
  page.evaluate(`[...document.querySelectorAll('main :is(.button, td)')]
    .filter((one) => one.getBoundingClientRect().right > innerWidth)
    .map((one) => one.textContent)`);

export function cases(bed: () => Bed): void {
  let served: RunningConsole;
  let page: Page;
  let home: string;
  let end: Promise<string>;

  beforeAll(async () => {
    // The commands go to h1, so this console shows the operations of another host.
    served = await startConsole(socketFlags(bed().hosts.slice(2)));
    page = await openLink(bed().browser, served.url, bed().faults);
    await bed().deploy('busy', COMPOSE);
    await bed().deploy('busy', COMPOSE.replace('monitor: 100ms', 'monitor: 100ms, delay: 1h'));
    home = JSON.parse(await bed().shoal('volume', 'inspect', VOLUME, '--json')).data.host;
  });
  afterAll(async () => {
    await page.close().then(served.close);
    await bed().shoal('stack', 'rm', 'busy');
  });

  /** Begins a copy that takes many minutes. */
  function beginSlowly(...command: string[]): void {
    const folder = volumeFolder(bed().hosts.find(({ name }) => name === home)!, VOLUME);
    writeFileSync(join(folder, 'rows'), randomBytes(60_000_000));
    end = bed()
      .shoal(...command, '--bwlimit', '64K')
      .catch(String);
  }

  async function reload(address: string, sign: string | RegExp): Promise<void> {
    await visit(page, `${new URL(served.url).origin}/${address}`);
    const shown = page.locator('main').getByText(sign).filter({ visible: true }).first();
    await shown.waitFor();
    await page.reload();
    await shown.waitFor();
    await page.setViewportSize({ width: 390, height: 760 });
    const hidden = await partsOutOfView(page);
    await page.setViewportSize({ width: 1440, height: 900 });
    expect(hidden, address).toEqual([]);
  }

  async function cancel(address: string, button: string): Promise<void> {
    await reload(address, button);
    // The lines of the operation say how far it is.
    await page.locator('.operation p').first().waitFor();
    await page.getByRole('button', { name: button }).click();
    await page.getByText(/: cancelled$/).waitFor();
    expect(await end).toContain('cancel');
  }

  it('every screen shows after a reload what it has shown before, and a move can be cancelled', async () => {
    await reload('#/services/busy_web', 'busy_web.1');
    await enterImage(page, 'web:2');
    await confirm(page, 'Update');
    beginSlowly('volume', 'move', VOLUME, '--to', home === 'h1' ? 'h2' : 'h1');
    for (const [address, sign] of Object.entries(SIGNS)) await reload(address, sign);
    await cancel('#/volumes', 'Cancel the move');
    await reload(`#/volumes?name=${VOLUME}`, /partial copy of a move/);
  });

  it('a drain can be cancelled after a reload', async () => {
    beginSlowly('host', 'drain', home, '--with-data', '--yes');
    await cancel(`#/hosts/${home}`, 'Cancel the drain');
  });
}
