/** The screen of alerts. */
import { expect, it, onTestFinished } from 'vitest';
import { startReceiver } from '../../receivers.ts';
import { type Bed, seriousFindings } from '../harness.ts';

export function cases(bed: () => Bed): void {
  it('lists a target without its address, and tests, pauses and resumes it', async () => {
    const receiver = await startReceiver();
    await bed().shoal('notify', 'add', `${receiver.url}/hush`, '--name', 'team');
    onTestFinished(async () => {
      await bed().shoal('notify', 'rm', 'team');
      receiver.close();
    });
    const page = await bed().open('#/alerts');
    const press = async (verb: string): Promise<void> => {
      await page.getByRole('button', { name: `${verb} team` }).click();
      await page.getByRole('dialog').getByText(`shoal notify ${verb.toLowerCase()} team`).waitFor();
      await page.getByRole('button', { name: `${verb} the target` }).click();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    };
    await press('Test');
    await page.getByText('test message was sent to team').waitFor();
    expect(receiver.hooked('/hush').filter(({ state }) => state === 'test')).toHaveLength(1);
    await press('Pause');
    await page.getByRole('row', { name: /team webhook paused for/ }).waitFor();
    expect(await bed().shoal('notify', 'ls')).toMatch(/paused for \d+ min/);
    expect(await page.content()).not.toContain('hush');
    expect(await seriousFindings(page)).toEqual([]);
    await press('Resume');
    await page.getByRole('row', { name: /team webhook active/ }).waitFor();
  });
}
