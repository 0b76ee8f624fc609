/** Changes that fail, and services that are no plain replicas, in Chromium against three real agents. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { TaskInfo } from '../../../protocol/base/contract/api.ts';
import { confirm, enterImage, openDialog } from '../../console/changes.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { type Bed, raiseConsole, seriousFindings } from '../../console/harness.ts';
import { toneOfEnd } from './tones.ts';

const why = await ensureChromium(console.log);
let bed: Bed;

/** Tasks that start while this file exists fail. */
const broken = (): string => join(bed.hosts[0]!.dir, 'broken');

function deploy(stack: string, settings: object, more: object = {}, script = 'exec sleep 600') {
  const command = ['sh', '-c', `test -e ${broken()} && exit 3; ${script}`];
  const app = {
    image: 'app:1',
    pull_policy: 'never',
    command,
    stop_grace_period: '1s',
    deploy: settings,
    ...more,
  };
  return bed.deploy(stack, JSON.stringify({ services: { app }, volumes: { data: {} } }));
}

async function containersOf(service: string): Promise<(string | null)[]> {
  const tasks: TaskInfo[] = JSON.parse(await bed.shoal('ps', '--json', service)).data;
  return tasks.filter(({ state }) => state === 'running').map(({ containerId }) => containerId);
}

async function changeImage(service: string) {
  const page = await bed.open(`#/services/${service}`);
  await enterImage(page, 'app:2');
  await confirm(page, 'Update');
  return page;
}

describe.skipIf(why)('the screen of a service', () => {
  beforeAll(async () => {
    bed = await raiseConsole();
  });
  afterEach(() => {
    rmSync(broken(), { force: true });
    expect(bed.faults.splice(0)).toEqual([]);
  });
  afterAll(() => bed?.close());
  failures();
  kinds();
  losses();
});

function failures(): void {
  test.each(['rollback', 'pause'])(
    'tells that a release has failed, with failure_action: %s',
    async (action) => {
      await deploy(action, { update_config: { monitor: '2s', failure_action: action } });
      writeFileSync(broken(), '');
      const page = await changeImage(`${action}_app`);
      expect(await toneOfEnd(page)).toBe('bad');
      expect(await seriousFindings(page)).toEqual([]);
    },
  );

  test('does not call a release done that another one has replaced', async () => {
    await deploy('race', { update_config: { monitor: '5s' } });
    const page = await changeImage('race_app');
    await bed.shoal('update', '-d', 'race_app', '--image', 'app:3');
    expect(await toneOfEnd(page)).toBe('bad');
  });

  test('refuses a wrong image name in the dialog', async () => {
    const page = await bed.open('#/services/race_app');
    await openDialog(page, 'Change image', 'Image');
    await page.getByRole('dialog').getByRole('textbox').fill("<b>it's</b>");
    await page.getByText(String.raw`--image '<b>it'\''s</b>'`).waitFor();
    expect(await page.getByRole('button', { name: 'Update', exact: true }).isDisabled()).toBe(true);
  });
}

function kinds(): void {
  test('runs a job again, and tells of a run that fails', async () => {
    await deploy('job', { mode: 'replicated-job', restart_policy: { condition: 'none' } }, {}, 'exit 0');
    const page = await bed.open('#/services/job_app');
    await page.getByRole('table', { name: 'Tasks' }).getByText('finished').first().waitFor();
    expect(await openDialog(page, 'Run again', 'Tasks')).toContain('shoal update --force job_app');
    await confirm(page, 'Run again');
    expect(await toneOfEnd(page)).toBe('ok');
    writeFileSync(broken(), '');
    await openDialog(page, 'Run again', 'Tasks');
    await confirm(page, 'Run again');
    await expect.poll(() => toneOfEnd(page)).toBe('bad');
  });

  test('offers no scaling of a global service, and restarts all its tasks', async () => {
    await deploy('all', { mode: 'global', update_config: { monitor: '100ms' } });
    const before = await containersOf('all_app');
    const page = await bed.open('#/services/all_app');
    await openDialog(page, 'Restart', 'Downtime');
    expect(await page.getByRole('button', { name: 'Scale' }).count()).toBe(0);
    await confirm(page, 'Restart');
    expect(await toneOfEnd(page)).toBe('ok');
    const after = await containersOf('all_app');
    expect(after).toHaveLength(3);
    expect(after.filter((id) => before.includes(id))).toEqual([]);
  });
}

function losses(): void {
  test('says for which host a task with data waits', async () => {
    const placement = { constraints: ['node.hostname == h3'] };
    await deploy('db', { placement }, { volumes: ['data:/data'] });
    await bed.kill('h3');
    const page = await bed.open('#/services/db_app');
    const [tasks, volumes] = ['Tasks', 'Volumes'].map((name) => page.getByRole('table', { name }));
    await tasks!.locator('.state.tone-warn').first().waitFor();
    await volumes!.locator('.state.tone-bad').first().waitFor();
    await bed.shoal('update', '-d', '--force', 'db_app');
    await tasks!.locator('.reason', { hasText: 'h3' }).first().waitFor();
    expect(await seriousFindings(page)).toEqual([]);
  });

  test('follows an update to its end while the host of the console dies', async () => {
    const placement = { constraints: ['node.hostname == h2'] };
    await deploy('far', { placement, update_config: { monitor: '3s' } });
    const page = await changeImage('far_app');
    await bed.kill('h1');
    expect(await toneOfEnd(page)).toBe('ok');
  });
}
