/**
 * The map shows tasks on their hosts, the search jumps to names, and the screen of a host pauses, drains and
 * activates it.
 */
import { expect, onTestFinished, test } from 'vitest';
import { type Bed, seriousFindings } from '../harness.ts';

const MARKUP = '<img src=x onerror=alert(1)>';
const STACK = `services:
  web:
    image: x
    command: [sleep, '600']
    stop_grace_period: 1s
    deploy: {placement: {constraints: [node.labels.atlas == yes]}}
`;

export function cases(bed: () => Bed): void {
  test('the map shows a task without a host, and then in the box of its host', async () => {
    await bed().deploy('atlas', STACK, '--detach', '--pull', 'never');
    const page = await bed().open('#/');
    const tile = (box: string, state: string) =>
      page.getByRole('article', { name: box, exact: true }).getByTitle(`atlas_web.1: ${state}`);
    await tile('Without a host', 'pending').waitFor();
    expect(await page.locator('.headline').textContent()).not.toContain('Everything is running');
    await bed().shoal('host', 'label', 'h3', 'atlas=yes', `note=${MARKUP}`);
    await tile('h3', 'running').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
  });

  test('the map lists a port above the hosts, which is at risk while the database is down', async () => {
    const server = { image: 'x', command: ['sleep', '600'], stop_grace_period: '1s' };
    const db = { ...server, deploy: { placement: { constraints: ['node.hostname == nowhere'] } } };
    // The port is below those that other tests draw and reserve.
    const services = { web: { ...server, ports: ['18417:53/udp'] }, db };
    await bed().deploy('kiosk', JSON.stringify({ services }), '--detach', '--pull', 'never');
    onTestFinished(async () => {
      await bed().shoal('stack', 'rm', 'kiosk');
    });
    const page = await bed().open('#/');
    const addresses = page.getByRole('region', { name: 'Domains and ports' });
    await addresses.getByRole('link', { name: /18417\/udp at risk kiosk_db has no healthy task/ }).waitFor();
    const hosts = page.getByRole('region', { name: 'Hosts' });
    expect((await addresses.boundingBox())!.y).toBeLessThan((await hosts.boundingBox())!.y);
    expect(await seriousFindings(page)).toEqual([]);
  });

  test('the search jumps to a host by keyboard, whose label stays text', async () => {
    const { page } = bed();
    await page.keyboard.press('Control+k');
    await page.keyboard.type('h3');
    await page.keyboard.press('Enter');
    await page.getByText(`note=${MARKUP}`).waitFor();
    expect(new URL(page.url()).hash).toBe('#/hosts/h3');
    expect(await seriousFindings(page)).toEqual([]);
  });

  test('a drain that takes a service down waits for a second confirmation', async () => {
    const { page, shoal } = bed();
    await page.getByRole('button', { name: 'Drain', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('If h3 were drained').waitFor();
    await dialog.getByRole('button', { name: 'Drain', exact: true }).click();
    await dialog.getByText('atlas_web would be down').waitFor();
    expect(await shoal('host', 'ls')).not.toContain('drain');
    await dialog.getByRole('button', { name: 'Drain anyway' }).click();
    await page.getByText('h3 has no tasks left', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Activate', exact: true }).click();
    await dialog.getByRole('button', { name: 'Activate' }).click();
    await expect.poll(() => shoal('ps', 'atlas_web')).toMatch(/atlas_web\.1 +h3 +running/);
  });

  test('a host is paused, drained and activated, each after a confirmation', async () => {
    const { page, shoal } = bed();
    await shoal('host', 'label', 'h2', 'atlas=yes');
    for (const [verb, shown] of [
      ['Pause', 'paused'],
      ['Drain', 'h3 has no tasks left'],
      ['Activate', 'alive'],
    ] as const) {
      await page.getByRole('button', { name: verb, exact: true }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByText(`shoal host ${verb.toLowerCase()} h3`).waitFor();
      // The prediction moves the button down.
      if (verb === 'Drain') await dialog.getByText('If h3 were drained').waitFor();
      await dialog.getByRole('button', { name: verb }).click();
      await page.getByText(shown, { exact: true }).waitFor();
    }
    expect(await shoal('ps', 'atlas_web')).toMatch(/atlas_web\.1 +h2 +running/);
    await shoal('rm', 'atlas_web');
  });
}
