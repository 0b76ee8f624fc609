/** What the console shows and offers while a release has failed. */
import { expect, onTestFinished, test } from 'vitest';
import { confirm, endOf } from '../changes.ts';
import { type Bed, openLink, seriousFindings, socketFlags, startConsole } from '../harness.ts';

const SERVICE = 'outage_customer-portal-web';

function fileOf(script: string): string {
  const web = {
    image: 'web:1',
    pull_policy: 'never',
    command: ['sh', '-c', script],
    stop_grace_period: '1s',
    deploy: { update_config: { monitor: '3s', failure_action: 'pause' } },
  };
  return JSON.stringify({ services: { 'customer-portal-web': web } });
}

export function cases(bed: () => Bed): void {
  test('a failed release is in the header, is told once, and is rolled back by its button', async () => {
    await bed().deploy('outage', fileOf('exec sleep 600'));
    onTestFinished(async () => {
      await bed().shoal('stack', 'rm', 'outage');
    });
    await bed().deploy('outage', fileOf('exit 3'), '--detach');
    const page = await bed().open('#/volumes');
    await page
      .getByRole('banner')
      .getByRole('link', { name: /^\d+ problems?$/ })
      .click();
    const hasText = `the update of ${SERVICE} has stopped`;
    const problem = page.locator('.trouble-notice', { hasText });
    await problem.waitFor();

    const readOnly = await startConsole(['--read-only', ...socketFlags(bed().hosts)]);
    onTestFinished(readOnly.close);
    const phone = await openLink(bed().browser, readOnly.url);
    onTestFinished(() => phone.close());
    await phone.setViewportSize({ width: 390, height: 844 });
    await phone.getByRole('link', { name: 'outage', exact: true }).click();
    const notices = phone.locator('.trouble-notice');
    await notices.filter({ hasText }).waitFor();
    expect(await notices.count()).toBe(1);
    expect(await notices.locator('a.button').allTextContents()).toEqual(['Logs']);
    expect(await phone.getByRole('table', { name: 'Services' }).innerText()).not.toContain('code 3');
    const linesOfNames = "[...document.querySelectorAll('td a')].map((name) => name.getClientRects().length)";
    expect(Math.max(...(await phone.evaluate<number[]>(linesOfNames)))).toBe(1);
    expect(await seriousFindings(phone)).toEqual([]);

    await problem.getByRole('link', { name: 'Logs' }).click();
    await page.getByRole('heading', { name: 'Logs' }).waitFor();
    expect(page.url()).toContain(`of=${SERVICE}`);
    await page.goBack();
    await problem.getByRole('link', { name: 'Roll back' }).click();
    await confirm(page, 'Roll back');
    expect(await endOf(page)).toContain('back to version 1: done');
    await problem.waitFor({ state: 'detached' });
  });
}
