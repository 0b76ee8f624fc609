/** The screen of a stack, a variable, and the list of hosts. */
import { expect, it } from 'vitest';
import { type Bed, seriousFindings } from '../harness.ts';

const fileOf = (level: string): string => `
services:
  keycloak:
    image: idle:1
    pull_policy: never
    command: [sleep, "1000"]
    environment: { LEVEL: ${level}, DB_PASSWORD: hush-hush, MOTD: "one\\r\\ntwo" }
`;

async function changeLines(bed: Bed): Promise<void> {
  const page = await bed.open('#/services/depot_keycloak/settings');
  await page.getByRole('button', { name: 'Show values' }).click();
  await page.getByRole('button', { name: 'Hide values' }).waitFor();
  await page.getByRole('button', { name: 'Change MOTD' }).click();
  await page.keyboard.press('Control+End');
  await page.keyboard.type('!');
  await page.getByRole('dialog').getByRole('button', { name: 'Update' }).click();
  await page.getByText('Set MOTD: done').waitFor();
  const { spec } = JSON.parse(await bed.shoal('inspect', '--json', 'depot_keycloak')).data.object;
  expect(spec.TaskTemplate.ContainerSpec.Env).toContain('MOTD=one\r\ntwo!');
}

export function cases(bed: () => Bed): void {
  it('shows the deploys and the file of a stack, rolls it back, stops and starts it, and changes a variable', async () => {
    for (const level of ['info', 'debug']) await bed().deploy('depot', fileOf(level));
    const page = await bed().open('#/stacks/depot/deploys');
    const press = async (name: string, done: string, shown?: RegExp) => {
      await page.getByRole('button', { name, exact: true }).click();
      if (shown) await page.getByRole('dialog').getByText(shown).waitFor();
      await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
      await page.getByText(`${done}: done`).waitFor();
    };
    await page.getByRole('table', { name: 'Deploys' }).getByText(/LEVEL/).waitFor();
    await page.getByRole('table', { name: 'Deploys' }).getByText('worked').first().waitFor();
    await press('Roll back', 'Roll back depot', /rolls back: .*LEVEL/);
    await page.getByRole('link', { name: 'Compose file' }).click();
    await page.getByRole('button', { name: 'Show the file' }).click();
    expect(await page.locator('main pre').textContent()).toMatch(/LEVEL: info\n +DB_PASSWORD: hush-hush/);
    expect(await page.getByText('Changed since this file was deployed').count()).toBe(0);
    await press('Stop', 'Stop depot');
    await press('Start', 'Start depot');
    expect(await seriousFindings(page)).toEqual([]);

    await bed().open('#/services/depot_keycloak/settings');
    const variables = page.getByRole('region', { name: 'Environment' });
    await variables.getByText('LEVEL').waitFor();
    expect(await variables.textContent()).not.toContain('info');
    await page.getByRole('button', { name: 'Show values' }).click();
    await variables.getByText('hush-hush').waitFor();
    await page.getByRole('button', { name: 'Change LEVEL' }).click();
    await page.getByRole('dialog').getByLabel('Value').fill('trace');
    expect(await page.locator('dialog .differences dd').textContent()).toBe('infotrace');
    await page.getByRole('dialog').getByRole('button', { name: 'Update' }).click();
    await page.getByText('Set LEVEL: done').waitFor();
    await variables.getByText('trace').waitFor();
    await bed().open('#/services/depot_keycloak/versions');
    const latest = page.locator('.versions li', { has: page.locator('.version-current') });
    await latest.getByText('environment LEVEL').waitFor();
    expect(await latest.textContent()).not.toContain('trace');
    await latest.getByRole('button', { name: 'Show values' }).click();
    await latest.getByText('trace').waitFor();
    await changeLines(bed());
    await page.getByRole('navigation', { name: 'Screens' }).getByRole('link', { name: 'Hosts' }).click();
    await page.getByRole('table', { name: 'Hosts' }).getByText('alive').first().waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await bed().shoal('stack', 'rm', 'depot');
  });

  it('shows an old task until it is killed', async () => {
    const command = ['sh', '-c', 'trap "" TERM; exec sleep 1000'];
    const worker = { image: 'idle:1', pull_policy: 'never', command, stop_grace_period: '8s' };
    await bed().deploy('mill', JSON.stringify({ services: { worker } }));
    const page = await bed().open('#/services/mill_worker');
    const tasks = page.getByRole('table', { name: 'Tasks' });
    await tasks.getByText('running').waitFor();
    await bed().shoal('scale', '-d', 'mill_worker=0');
    await tasks.getByText('stopping').waitFor();
    await page.getByLabel('Show exited tasks').check();
    await tasks.locator('.reason', { hasText: 'killed: it did not exit' }).waitFor({ timeout: 60_000 });
    await bed().shoal('stack', 'rm', 'mill');
  });
}
