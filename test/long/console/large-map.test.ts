/**
 * The map stays usable with 100 hosts and 2,000 tasks. The page is the real one; the test plays the console's
 * side of the WebSocket.
 */
import type { Browser, Page, WebSocketRoute } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ToPage } from '../../../cli/console/messages.ts';
import { type Served, serveConsole } from '../../../cli/console/server/serve.ts';
import type { StateChange } from '../../../protocol/base/contract/state.ts';
import { applyStateChange } from '../../../protocol/base/formats/state.ts';
import { endAll, until } from '../../cli/hosts.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { launchBrowser, openLink } from '../../console/harness.ts';
import { freshnessOf, hostOf, meshOf, taskOf } from '../../console/made-up.ts';

const why = await ensureChromium(console.log);
const faults: string[] = [];
const hostName = (at: number): string => `h${(at % 100) + 1}`;
const hosts = Array.from({ length: 100 }, (_, at) => hostOf(hostName(at), { self: at === 0 }));
const tasks = Array.from({ length: 2000 }, (_, at) =>
  taskOf(`stack${at % 13}_app${at % 11}.${Math.floor(at / 143) + 1}`, hostName(at)),
);

let mesh = meshOf(hosts, tasks);
let served: Served;
let browser: Browser;
let page: Page;
let socket: WebSocketRoute;
let beat: NodeJS.Timeout;

const send = (message: ToPage): void => socket.send(JSON.stringify(message));

function change(next: StateChange): void {
  mesh = applyStateChange(mesh, next);
  send({ type: 'state', line: { change: next, freshness: freshnessOf(mesh) } });
}

/**
 * Prints the processor time that the page's main thread has needed for some work. A busy machine changes that
 * little.
 */
async function measure(what: string, work: () => Promise<unknown>): Promise<void> {
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  await work();
  await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)))');
  const { metrics } = await session.send('Performance.getMetrics');
  console.log(`${what}: ${Math.round(metrics.find(({ name }) => name === 'TaskDuration')!.value * 1000)} ms`);
  await session.detach();
}

/** Playwright's own waits search all tiles again and again, which would be measured too. */
const appears = (selector: string): Promise<unknown> =>
  until(selector, () => page.evaluate(`document.querySelector(${JSON.stringify(selector)}) !== null`));

beforeAll(async () => {
  if (why) return;
  served = await serveConsole({ agents: [], mesh: 'made-up', isReadOnly: false, tell() {} }, 0);
  browser = await launchBrowser();
  page = await openLink(browser, served.url, faults);
  const connected = Promise.withResolvers<WebSocketRoute>();
  await page.routeWebSocket(/socket/, connected.resolve);
  await page.reload();
  socket = await connected.promise;
  await measure('first view', async () => {
    send({ type: 'state', line: { snapshot: mesh, freshness: freshnessOf(mesh) } });
    send({
      type: 'link',
      link: { status: 'up', host: 'h1', downSinceMs: null, reason: null, isReadOnly: false, plugs: null },
    });
    await appears('.tile');
  });
  beat = setInterval(() => change({}), 2000);
});

afterAll(async () => {
  clearInterval(beat);
  await browser?.close();
  served?.close();
  await endAll();
  expect(faults).toEqual([]);
});

test.skipIf(why)('every task has a tile, and new loads touch none of them', async () => {
  expect(await page.locator('.tile').count()).toBe(2000);
  await page.evaluate(`window.touched = 0;
    for (const tiles of document.querySelectorAll('.tiles'))
      new MutationObserver(() => touched++).observe(tiles, { subtree: true, childList: true, attributes: true })`);
  await measure('new loads of all hosts', async () => {
    const load = { cpuMille: 950, memoryMille: 500, containers: 20, ageMs: 0 };
    change({ hosts: { put: hosts.map((host) => ({ ...host, load })), gone: [] } });
    await appears('.bar.is-high');
  });
  expect(await page.evaluate('touched')).toBe(0);
});

test.skipIf(why)('the tiles of a box are one stop of the Tab key, and arrows move among them', async () => {
  const box = page.locator('[data-box="h3"]');
  const focused = () => page.evaluate('document.activeElement.ariaLabel');
  await box.locator('h2 a').focus();
  await page.keyboard.press('Tab');
  await page.keyboard.press('ArrowRight');
  expect(await focused()).toBe(await box.locator('.tile').nth(1).getAttribute('aria-label'));
  await page.keyboard.press('Tab');
  expect(await focused()).toMatch(/\bh3\b/);
  expect(await page.locator('.tile:focus').count()).toBe(0);
});

test.skipIf(why).each([
  ['no-preference', 'h2', 20],
  ['reduce', 'h4', 0],
] as const)('with motion %s, the loss of %s lets %i tiles fly', async (reducedMotion, lost, flights) => {
  await page.emulateMedia({ reducedMotion });
  await page.evaluate(`window.flights = 0;
    window.plain ??= Element.prototype.animate;
    void (Element.prototype.animate = function (...all) { flights++; return plain.apply(this, all) })`);
  const had = mesh.tasks.filter(({ host }) => host === lost);
  await measure(`loss of ${lost}`, async () => {
    change({
      hosts: { put: [hostOf(lost, { state: 'failed' })], gone: [] },
      tasks: {
        put: had.map(({ name }, at) => taskOf(name, hostName(at + 10))),
        gone: had.map(({ key }) => key),
      },
    });
    await appears(`[data-box="${lost}"] .is-gone`);
  });
  expect(await page.locator('.headline.tone-ok').textContent()).toContain(lost);
  expect(await page.evaluate('flights')).toBe(flights);
});

test.skipIf(why)('the search finds one of 100 hosts', async () => {
  await page.keyboard.press('/');
  await measure('three keys in the search', () => page.keyboard.type('h77'));
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { level: 1, name: 'h77' }).waitFor();
  await page.goBack();
});

test.skipIf(why)('groups the hosts by site, and says how each is reached', async () => {
  const atHome = { site: 'home', way: 'tunnel', rttMs: 24 } as const;
  mesh = meshOf(
    [
      hostOf('h1', atHome),
      hostOf('h2', { self: true }),
      hostOf('h3', atHome),
      hostOf('h4', { way: 'local' }),
    ],
    [taskOf('shop_web.1', 'h1'), taskOf('shop_db.1', 'h3'), taskOf('blog_web.1', 'h2')],
  );
  send({ type: 'state', line: { snapshot: mesh, freshness: freshnessOf(mesh) } });
  const home = page.getByRole('region', { name: 'Site home' });
  await expect
    .poll(() => home.getByRole('heading').allTextContents(), { timeout: 30_000 })
    .toEqual(['h1', 'h3']);
  expect(await home.textContent()).toContain('reached by tunnel, 24 ms');
  await home.getByRole('link', { name: 'h1', exact: true }).click();
  await page.getByText('by tunnel', { exact: true }).waitFor();
});
