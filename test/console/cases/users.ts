/** The screen of users, and the console with a user's rights. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { socketOfKey } from '../../cli/user-socket.ts';
import { madeUpKey } from '../../unit/made-up-key.ts';
import { type Bed, openLink, seriousFindings, startConsole, visit } from '../harness.ts';

const VALUE = 'plain-but-private';
const STACK = `services:\n  web: {image: x, command: sleep 999, stop_grace_period: 1s, environment: {COLOUR: ${VALUE}}}\n`;
const CHANGES =
  /^(Scale|Restart|Roll back|Stop|Change|Add|Remove|Revoke|Drain|Pause|Show the file|Show values|Dismiss|Mute)/;

export function cases(bed: () => Bed): void {
  /** Opens a console of a new user with the stack `team`. */
  async function consoleOf(name: string, role: string, number: number) {
    const { dir } = bed().hosts[0]!;
    writeFileSync(join(dir, 'key.pub'), madeUpKey(number));
    await bed().shoal('user', 'add', name, join(dir, 'key.pub'), '--role', role, '--stack', 'team');
    const served = await startConsole(['--socket', await socketOfKey(dir, madeUpKey(number))]);
    const page = await openLink(bed().browser, served.url, bed().faults);
    onTestFinished(() => page.close().then(served.close));
    let heard = '';
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => {
        heard += payload;
      }),
    );
    /** Returns the buttons of a screen that would change something. */
    async function offered(address: string, sign: string): Promise<string[]> {
      await visit(page, `${new URL(served.url).origin}/${address}`);
      await page.getByText(`${name} (${role})`).waitFor();
      await page.getByRole('main').getByText(sign).first().waitFor();
      const shells = await page.getByRole('link', { name: /^Shell in/ }).allTextContents();
      return [
        ...shells,
        ...(await page.getByRole('button', { name: CHANGES, disabled: false }).allTextContents()),
      ];
    }
    return { page, offered, heard: () => heard };
  }

  it('offers a reader no change, and gives it no value of a variable', async () => {
    for (const stack of ['team', 'others']) await bed().deploy(stack, STACK);
    const { offered, heard } = await consoleOf('support', 'read', 1);
    for (const [address, sign] of [
      ['#/services/team_web', 'team_web.1'],
      ['#/services/team_web/settings', 'COLOUR'],
      ['#/stacks/team/file', 'Show the file'],
      ['#/hosts/h1', 'Drain'],
      ['#/users', 'support'],
    ] as const)
      expect(await offered(address, sign), address).toEqual([]);
    expect(heard()).toContain('COLOUR');
    expect(heard()).not.toContain(VALUE);
  });

  it('offers a deployer the changes of its own stacks, and names it in the timeline', async () => {
    const { page, offered } = await consoleOf('ci', 'deploy', 2);
    expect([
      await offered('#/services/others_web', 'others_web.1'),
      await offered('#/hosts/h1', 'Drain'),
    ]).toEqual([[], []]);
    expect(await offered('#/services/team_web', 'team_web.1')).toEqual(
      expect.arrayContaining(['Shell', 'Scale']),
    );
    await page.getByRole('button', { name: 'Stop', exact: true }).click();
    await page.getByRole('dialog').getByRole('button', { name: /^Stop/ }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await (await bed().open('#/timeline')).getByText('requested by the user ci on h1').first().waitFor();
  });

  it('lists the grants, and revokes one after a confirmation', async () => {
    const page = await bed().open('#/users');
    await page.getByRole('table', { name: 'Grants' }).or(page.getByText('No grants')).waitFor();
    await bed().shoal('stack', 'grant', 'team', '--port', '8086');
    const row = page.getByRole('row', { name: /team port 8086/ });
    await row.getByRole('button').click();
    await page.getByRole('button', { name: 'Revoke the grant' }).click();
    await row.waitFor({ state: 'detached' });
    expect(await bed().shoal('stack', 'grants', 'team')).not.toContain('8086');
  });

  it('lists the users, and removes one after a confirmation', async () => {
    const page = await bed().open('#/users');
    const row = page.getByRole('row', { name: /ci deploy team .*never h1, h2/ });
    await row.waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await row.getByRole('button').click();
    await page.getByRole('button', { name: 'Remove the user' }).click();
    await row.waitFor({ state: 'detached' });
    expect(await bed().shoal('user', 'ls')).not.toContain('ci');
    for (const stack of ['team', 'others']) await bed().shoal('rm', '--stack', stack);
  });
}
