// Finds what the page says by its tone, so that a test does not depend on the wording.
import type { Locator, Page } from 'playwright-core';

/** Finds the first notice of this tone that contains a name. */
export const noticeOf = (page: Page, tone: 'ok' | 'warn' | 'bad', name = ''): Locator =>
  page.locator(`.notice.tone-${tone}`, { hasText: name }).first();

/**
 * Waits for the end of the latest change, and returns its tone: `ok` if it is done, `bad` if it has failed.
 */
export async function toneOfEnd(page: Page): Promise<string | undefined> {
  const classes = await page.locator('.notice:has(.outcome-end)').getAttribute('class');
  return classes?.match(/tone-(\w+)/)?.[1];
}
