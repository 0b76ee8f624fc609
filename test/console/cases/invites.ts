/** The screen of invites. */
import { expect, it } from 'vitest';
import type { InviteInfo } from '../../../protocol/base/contract/invites.ts';
import { type Bed, seriousFindings } from '../harness.ts';

export function cases(bed: () => Bed): void {
  const listed = async (): Promise<InviteInfo[]> =>
    JSON.parse(await bed().shoal('invite', 'ls', '--json')).data;

  it('lists an invite without its text, and removes it after a confirmation', async () => {
    const text = (await bed().shoal('invite', '--role', 'worker', '--uses', '7')).trim();
    const before = await listed();
    const { id } = before.find(({ uses }) => uses === 7)!;
    const page = await bed().open('#/invites');
    const row = page.getByRole('row', { name: new RegExp(`${id} worker h1 in .* 0 of 7`) });
    await row.waitFor();
    expect(await page.content()).not.toContain(text.slice(-20));
    expect(await seriousFindings(page)).toEqual([]);
    await row.getByRole('button').click();
    await page.getByRole('dialog').getByText(`shoal invite rm ${id}`).waitFor();
    expect(await listed()).toEqual(before);
    await page.getByRole('button', { name: 'Remove the invite' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await row.waitFor({ state: 'detached' });
    expect(await listed()).toEqual(before.filter((invite) => invite.id !== id));
  });
}
