/**
 * The logs, the shell and the timeline. test/long/console/ has floods, ended tasks, lost hosts and real
 * terminals.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Bed, seriousFindings, visit } from '../harness.ts';
import { enter, logTexts, terminalText } from '../reading.ts';

const MARKUP = '<img src=x onerror=alert(1)><b>bold</b>';
const STACK = `services:
  web:
    image: x
    command:
      - sh
      - -c
      - |
        printf '\\033[31m%s\\033[0m\\n' '${MARKUP}'; echo broken >&2
        i=0; while :; do i=$$((i+1)); echo tick $$i; sleep 0.3; done
    stop_signal: SIGKILL
    deploy: {replicas: 2}
`;

export function cases(bed: () => Bed): void {
  beforeAll(() => bed().deploy('talk', STACK, '--detach'));
  afterAll(() => bed().shoal('rm', '--stack', 'talk'));
  logs(bed);
  shell(bed);
  timeline(bed);
}

function logs(bed: () => Bed): void {
  test("a host's page has the log of its agent", async () => {
    const page = await bed().open('#/hosts/h2');
    await expect.poll(() => page.locator('.log-source').allTextContents()).toContain('agent h2');
    expect(await seriousFindings(page)).toEqual([]);
    await page.getByLabel('Log of').selectOption('proxy');
    await page.getByText(/has no proxy/).waitFor();
  });

  test('logs are merged, searched and paused, and markup stays text', async () => {
    const page = await bed().open('#/logs');
    await page.getByRole('link', { name: 'talk_web', exact: true }).click();
    await expect.poll(async () => (await logTexts(page)).filter((text) => text === MARKUP)).toHaveLength(2);
    expect(await page.getByRole('log').locator('img, b').count()).toBe(0);
    await page.getByRole('button', { name: 'Pause' }).click();
    const held = await logTexts(page);
    await page.getByText(/\d new line/).waitFor();
    expect(await logTexts(page)).toEqual(held);
    await page.getByRole('button', { name: 'Follow' }).click();
    await expect.poll(async () => (await logTexts(page)).length).toBeGreaterThan(held.length);
    await page.getByLabel('Search the lines').fill('BROKEN');
    await expect.poll(() => page.locator('.stderr mark').allTextContents()).toEqual(['broken', 'broken']);
    expect(await seriousFindings(page)).toEqual([]);
    await page.getByLabel('Add logs').selectOption('talk_web.2');
    await visit(page, page.url());
    await expect
      .poll(() => page.locator('.log-source').allTextContents())
      .toEqual([expect.stringMatching(/^talk_web\.2 h\d$/)]);
  });
}

function shell(bed: () => Bed): void {
  test('a shell runs commands, lets the keyboard out, and tells its exit code', async () => {
    await expect.poll(() => bed().shoal('logs', 'talk_web.1')).toContain('tick');
    const page = await bed().open('#/shell/talk_web.1');
    await enter(page, 'echo "<b>$((6 * 7))</b>"');
    await expect.poll(() => terminalText(page)).toContain('<b>42</b>');
    expect(await seriousFindings(page)).toEqual([]);
    await page.keyboard.press('Shift+Tab');
    expect(await page.locator('.xterm :focus').count()).toBe(0);
    await page.locator('.xterm').click();
    await enter(page, 'exit 3');
    await page.getByText('exited with code 3').waitFor();
    await page.evaluate("location.hash = '#/shell/talk_web.9'");
    await page.getByText('talk_web has no task 9').waitFor();
  });
}

function timeline(bed: () => Bed): void {
  test('the timeline has a lane for each host, filters, follows, and says who asked', async () => {
    const page = await bed().open('#/timeline');
    const list = page.getByRole('table', { name: 'Events' });
    await expect.poll(() => page.locator('.lane > a').allTextContents()).toEqual(['h1', 'h2', 'h3']);
    await page.getByLabel('Service', { exact: true }).selectOption('talk_web');
    await page.getByLabel('Kind').selectOption('asked');
    await bed().shoal('scale', '--detach', 'talk_web=1');
    await expect
      .poll(() => list.locator('.event-text').allTextContents())
      .toEqual([
        expect.stringMatching(/was changed.*requested by .* on h1$/),
        expect.stringMatching(/was deployed/),
      ]);
    await page.getByLabel('Kind').selectOption('task');
    await page.locator('.lane button').last().click();
    await page.getByText(/events? of h\d from/).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
  });
}
