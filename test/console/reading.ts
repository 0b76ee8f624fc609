/** Reads logs and terminals as the page shows them. */
import type { Page } from 'playwright-core';

/** Returns the drawn lines of tasks, without the remarks of shoal. */
export const logTexts = (page: Page): Promise<string[]> =>
  page.locator('.log-line:not(.shoal) .log-text').allTextContents();

export const terminalText = (page: Page): Promise<string> => page.locator('.xterm-rows').innerText();

/** Types a line into the terminal, once its shell is connected. */
export async function enter(page: Page, line: string): Promise<void> {
  await page.locator('.shell-foot').getByText('connected', { exact: true }).waitFor();
  await page.keyboard.type(`${line}\n`);
}
