/** Drives the confirmations of a service's screen. */
import type { Page } from 'playwright-core';

/** Clicks a button, and returns the text of its dialog once that has `awaited` in it. */
export async function openDialog(page: Page, button: string, awaited: string): Promise<string | null> {
  await page.getByRole('button', { name: button, exact: true }).click();
  await page.getByRole('dialog').getByText(awaited, { exact: true }).waitFor();
  return page.getByRole('dialog').textContent();
}

export async function confirm(page: Page, verb: string): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name: verb, exact: true }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

/** Returns what the page says about the end of the latest change. */
export const endOf = (page: Page): Promise<string | null> =>
  page.locator('.outcome', { has: page.getByRole('button', { name: 'Dismiss' }) }).textContent();

/** Enters an image in the dialog for it, and returns the dialog's text once the dry run is there. */
export async function enterImage(page: Page, image: string): Promise<string | null> {
  await openDialog(page, 'Change image', 'Image');
  await page.getByRole('dialog').getByRole('textbox').fill(image);
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').getByText('Downtime', { exact: true }).waitFor();
  return page.getByRole('dialog').textContent();
}
