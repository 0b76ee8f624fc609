/** The real page in Chromium, for states that agents reach slowly. The test plays the console's server. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { ToPage } from '../../cli/console/messages.ts';
import { type Served, serveConsole } from '../../cli/console/server/serve.ts';
import type { Problem } from '../../protocol/base/contract/problems.ts';
import type { MeshState } from '../../protocol/base/contract/state.ts';
import { ensureChromium } from './chromium.ts';
import { launchBrowser, newTab, visit } from './harness.ts';
import { freshnessOf, hostOf, meshOf, taskOf } from './made-up.ts';

const why = await ensureChromium(console.log);
const HOSTS = [hostOf('h1', { self: true }), hostOf('h2')];
const SHOP = meshOf(HOSTS, [taskOf('shop_web.1', 'h2')]);
const LINK = { status: 'up', host: 'h1', downSinceMs: null, reason: null, isReadOnly: false } as const;

let served: Served;
let browser: Browser;

/** A request gets its answer from `answers`, or waits for `answer`. */
async function open(address: string, first: MeshState, answers: Record<string, unknown> = {}) {
  const page = await newTab(browser);
  onTestFinished(() => page.close());
  const waiting = new Map<string, number>();
  let send: (message: ToPage) => void;
  let mesh = first;
  function show(next = mesh): void {
    mesh = next;
    send({ type: 'state', line: { snapshot: mesh, freshness: freshnessOf(mesh) } });
  }
  await page.routeWebSocket(/socket/, (tab) => {
    send = (message) => tab.send(JSON.stringify(message));
    tab.onMessage((message) => {
      const { id, route } = JSON.parse(String(message));
      if (route in answers) send({ type: 'end', id, value: { data: answers[route] } });
      else waiting.set(route, id);
    });
    show();
    send({ type: 'link', link: { ...LINK, plugs: null } });
  });
  await visit(page, `${new URL(served.url).origin}/${address}`);
  await page.locator('.view-age .live').waitFor();
  const beat = setInterval(show, 1_000);
  onTestFinished(() => clearInterval(beat));
  async function answer(route: string, data: unknown): Promise<void> {
    await expect.poll(() => waiting.has(route)).toBe(true);
    send({ type: 'end', id: waiting.get(route)!, value: { data } });
  }
  /** Sends the lines of a stream, and then ends it if `isCut`. */
  async function feed(route: string, lines: object[], isCut = false): Promise<void> {
    await expect.poll(() => waiting.has(route), { timeout: 30_000 }).toBe(true);
    const id = waiting.get(route)!;
    waiting.delete(route);
    for (const value of lines) send({ type: 'line', id, value });
    if (isCut) send({ type: 'end', id });
  }
  return { page, show, answer, feed };
}

describe.skipIf(why)('the page', () => {
  beforeAll(async () => {
    served = await serveConsole({ agents: [], mesh: 'made-up', isReadOnly: false, tell() {} }, 0);
    browser = await launchBrowser();
  });
  afterAll(async () => {
    await browser?.close();
    served?.close();
  });
  describe('its address', addresses);
  describe('a service', services);
  describe('an operation of another host', operations);
  describe('its layout', layout);
});

function addresses(): void {
  it("keeps the repeats through a change of the timeline's filter", async () => {
    const { page } = await open('#/timeline?repeats=true', SHOP);
    await page.getByRole('combobox', { name: 'Host' }).selectOption('h2');
    expect(page.url()).toMatch(/\?repeats=true&host=h2$/);
  });

  it.each(['services/shop_web', 'stacks/shop'])(
    'keeps the tasks of %s through a rollback dialog',
    async (path) => {
      const { page } = await open(`#/${path}?all=true&exited=true&rollback=true`, SHOP);
      await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click();
      expect(page.url()).toMatch(/\?all=true&exited=true$/);
    },
  );
}

function services(): void {
  it('can run again once its task has ended for good', async () => {
    const { page, show } = await open('#/services/shop_web', SHOP);
    for (const [state, button] of [
      ['finished', 'Run again'],
      ['running', 'Restart'],
      ['failed', 'Run again'],
    ] as const) {
      show(meshOf(HOSTS, [taskOf('shop_web.1', 'h2', { state, exitCode: state === 'failed' ? 3 : 0 })]));
      await page.getByRole('button', { name: button, exact: true }).waitFor();
    }
  });

  it.each([
    [4, '1'],
    [3, '2'],
  ])('is offered no failed version after an automatic rollback, of %i', async (versions, offered) => {
    const history = [
      { number: 4, current: true, returnsTo: 2 },
      { number: 3, failed: 'it has crashed', isRollbackTarget: true },
      { number: 2 },
      { number: 1 },
    ].map((one) => ({ image: `web:${one.number}`, changes: [], ...one }));
    const answers = { 'GET /services/:service/history': history.slice(0, versions) };
    const { page } = await open('#/services/shop_web?rollback=true', SHOP, answers);
    expect(await page.getByRole('dialog').getByRole('combobox').inputValue()).toBe(offered);
  });
}

function operations(): void {
  const FOLLOW = 'GET /operations/:operation';
  const volume = { key: 'shop_rows', name: 'shop_rows', host: 'h2', hostId: 'h2', isRemote: false };
  const mesh = { ...SHOP, volumes: [{ ...volume, services: ['shop_web'], usedBy: [], copies: [] }] };
  function openWith(action: string, name: string) {
    const [about, since] = [{ action, name }, new Date().toISOString()];
    return open('#/volumes', mesh as MeshState, {
      'GET /operations': [
        { id: 'a', title: action, about, host: 'h2', since, state: 'running', error: null },
      ],
      'GET /drills': [{ stack: 'shop', next: null, last: null }],
    });
  }

  it.each([
    ['drill', 'shop'],
    ['restore', 'shop_rows'],
    ['recovery', 'shop'],
  ])('is still shown after a reload: a %s', async (action, name) => {
    const { page, feed } = await openWith(action, name);
    await feed(FOLLOW, [{ step: 'first step' }]);
    await page.getByText('first step').waitFor();
    await page.reload();
    await feed(FOLLOW, [{ step: 'first step' }, { step: 'second step' }]);
    await page.getByText('second step').waitFor();
    expect(await page.locator('.operation strong').textContent()).toMatch(
      new RegExp(`^${action}: in progress`, 'i'),
    );
  });

  it('is followed again once its lines have broken off', async () => {
    const { page, feed } = await openWith('move', 'shop_rows');
    await feed(FOLLOW, [{ step: 'first step' }], true);
    await feed(FOLLOW, [{ step: 'second step' }]);
    await page.getByText('second step').waitFor();
  });
}

const problemOf = (name: string, severity: Problem['severity'], text: string): Problem => ({
  key: name,
  kind: 'crashing',
  severity,
  subject: { type: 'service', name },
  text,
  cause: null,
  done: null,
  command: 'shoal ps',
});

function layout(): void {
  it('keeps a crashing service above a warning between its crashes', async () => {
    const { page, show } = await open('#/', SHOP);
    for (const severity of ['critical', 'warning'] as const) {
      const text = `web is ${severity}`;
      show({ ...SHOP, troubles: [problemOf('a', 'warning', 'other'), problemOf('web', severity, text)] });
      await page.getByText(text).waitFor();
      expect(await page.locator('.headline').textContent()).toContain(text);
    }
  });

  it('leaves the buttons of a drain in place when its prediction arrives', async () => {
    const { page, answer } = await open('#/hosts/h2', SHOP);
    await page.getByRole('button', { name: 'Drain' }).click();
    const button = page.getByRole('dialog').getByRole('button', { name: 'Drain' });
    // This waits for the end of the dialog's animation.
    await button.hover();
    const before = await button.boundingBox();
    const task = {
      task: 'shop_web.1',
      service: 'shop_web',
      outcome: 'moves',
      from: 'h2',
      to: 'h1',
      why: null,
    };
    const cases = [{ lose: [], drain: ['h2'], fits: true, tasks: [task], dark: [], notes: [] }];
    await answer('POST /whatif', { fits: true, cases, today: { tasks: [], dark: [] }, notes: [] });
    await page.getByRole('dialog').getByText('shop_web').first().waitFor();
    expect(await button.boundingBox()).toEqual(before);
  });
}
