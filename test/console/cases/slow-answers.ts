/** The page stays usable while the agent takes long to answer. */
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { type Bed, newTab, visit } from '../harness.ts';

const PINNED = `services:
  app:
    image: x
    command: [sleep, '600']
    stop_grace_period: 1s
    deploy: {placement: {constraints: ['node.hostname == h2']}}
`;

interface DelayingTab {
  page: Page;
  /** requests that are held back from the agent, the oldest first; call one to forward it */
  delayed: (() => void)[];
}

async function openDelaying(bed: Bed, route: string, address: string): Promise<DelayingTab> {
  const page = await newTab(bed.browser);
  onTestFinished(() => page.close());
  const delayed: (() => void)[] = [];
  await page.routeWebSocket(/socket/, (tab) => {
    const server = tab.connectToServer();
    tab.onMessage((message) => {
      if (JSON.parse(String(message)).route === route) delayed.push(() => server.send(message));
      else server.send(message);
    });
  });
  await visit(page, bed.console.url);
  await page.evaluate(`location.hash = '${address}'`);
  return { page, delayed };
}

export function cases(bed: () => Bed): void {
  test('a screen shows an answer that arrives after it has asked again', async () => {
    await bed().shoal('invite', '--uses', '9');
    const { page, delayed } = await openDelaying(bed(), 'GET /invites', '#/invites');
    const row = page.getByRole('row', { name: /0 of 9/ });
    const passAllButNewest = () => {
      for (const pass of delayed.splice(0, delayed.length - 1)) pass();
      return row.isVisible();
    };
    await expect.poll(passAllButNewest).toBe(true);
  });

  test('a click in the whatif panel still works if the answer arrives during it', async () => {
    await bed().deploy('slow', PINNED);
    onTestFinished(async () => void (await bed().shoal('rm', 'slow_app')));
    const { page, delayed } = await openDelaying(bed(), 'POST /whatif', '#/?whatif=h2');
    const other = page.getByRole('dialog').getByRole('button', { name: 'h3' });
    await other.hover();
    await page.mouse.down();
    const passAll = () => {
      for (const pass of delayed.splice(0)) pass();
      return page.getByRole('region', { name: 'Would find no host' }).isVisible();
    };
    await expect.poll(passAll).toBe(true);
    await page.mouse.up();
    await expect.poll(() => other.getAttribute('aria-pressed')).toBe('true');
  });
}
