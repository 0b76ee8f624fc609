/** The panel of a host's box and `shoal whatif` tell what the loss or the drain of hosts would do. */
import { expect, test } from 'vitest';
import { on } from '../../cli/hosts.ts';
import { type Bed, seriousFindings } from '../harness.ts';

const STACK = `services:
  pinned:
    image: x
    command: [sleep, '600']
    stop_grace_period: 1s
    deploy: {placement: {constraints: ['node.hostname == h2']}}
`;

export function cases(bed: () => Bed): void {
  test('whatif names the task that would find no host, in the panel and in a terminal', async () => {
    await bed().deploy('whatif', STACK);
    const page = await bed().open('#/?whatif=h2');
    const unplaced = page.getByRole('region', { name: 'Would find no host' }).getByText('whatif_pinned.1');
    await unplaced.waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await page.getByRole('button', { name: 'Drained' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'h3' }).click();
    await page.getByText('If h2, h3 were drained').waitFor();
    await page.getByText('shoal whatif --drain h2,h3').waitFor();
    const told = await on(bed().hosts[0]!, 'whatif');
    expect(told).toMatchObject({
      code: 1,
      out: expect.stringMatching(/^h2 +whatif_pinned\.1 +no (reachable )?host/m),
    });
    await bed().shoal('rm', 'whatif_pinned');
  });
}
