/** The page goes on when its host dies. These cases end the mesh, so they come last. */
import { expect, test } from 'vitest';
import { createClient } from '../../../cli/connection/client/client.ts';
import { type Bed, newTab, servingHost, visit } from '../harness.ts';

const STACK = 'services: {web: {image: x, command: [sleep, "600"], deploy: {replicas: 0}}}';

export function cases(bed: () => Bed): void {
  test('a tab without the token is told what to do', async () => {
    const page = await newTab(bed().browser);
    await visit(page, new URL(bed().console.url).origin);
    await page.getByText('no valid token').waitFor();
    expect(await page.locator('#app').textContent()).not.toContain('h2');
    await page.close();
  });

  test('a wrong link does not replace the token of the browser', async () => {
    await visit(bed().page, `${bed().console.url}x`);
    // The refusal is shown only until the page has tried again with the stored token.
    await servingHost(bed().page);
    expect(await servingHost(await bed().open('#/'))).toMatch(/^h\d/);
  });

  test('the host that serves the page is killed, then all but one, then the last', async () => {
    const { hosts, kill, deploy, open } = bed();
    await deploy('last', STACK, '--detach', '--pull', 'never');
    const page = await open('#/');
    const killed: string[] = [];
    while (killed.length < hosts.length - 1) {
      killed.push(await servingHost(page));
      await kill(killed.at(-1)!);
      await expect.poll(() => servingHost(page)).not.toBeOneOf(killed);
    }
    const last = hosts.find(({ name }) => !killed.includes(name))!;
    const input = { params: { service: 'last_web' }, body: { replicas: 1 } };
    await createClient(last.socket).call('POST /services/:service/scale', input);
    await page.locator('[data-task="last_web.1"]').first().waitFor();

    await kill(last.name);
    await page.locator('.is-stale').waitFor();
    expect(await page.locator('.view-age .live').count()).toBe(0);
  });
}
