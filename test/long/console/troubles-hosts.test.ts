/** On real Docker the map tells of faults that leave all tasks running, and a restart keeps the order that its confirmation names. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TUNNEL_PORT } from '../../../agent/base/system/link-names.ts';
import { confirm, endOf, openDialog } from '../../console/changes.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { launchBrowser, openLink, type RunningConsole, startConsole } from '../../console/harness.ts';
import { type Bed, ok, WEB_IMAGE } from '../../hosts/bed.ts';
import { api, deploy, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const why = await ensureChromium(console.log);

const STACK = `services:
  web:
    image: ${WEB_IMAGE}
    pull_policy: never
    stop_grace_period: 1s
    deploy: { update_config: { order: stop-first }, placement: { constraints: [node.hostname == h1] } }
`;

describe.skipIf(why || !available().ok)('the console before two hosts', () => {
  let bed: Bed;
  let served: RunningConsole;
  let browser: Browser;
  let page: Page;
  const open = (address: string) => page.goto(`${new URL(served.url).origin}/${address}`);
  const says = (text: string) =>
    page.getByRole('region', { name: 'State of the mesh' }).getByText(text).waitFor({ timeout: 120_000 });

  beforeAll(async () => {
    bed = await mesh('console-faults', 2);
    await deploy(bed, 1, 'shop', STACK);
    served = await startConsole(['--socket', bed.host(1).shoalSocket]);
    browser = await launchBrowser();
    page = await openLink(browser, served.url);
  });

  afterAll(async () => {
    await browser?.close();
    await served?.close();
    await bed?.down();
  });

  test('with stop-first, the old container of a restart ends before the new one starts', async () => {
    const since = String(Date.now() / 1000);
    await open('#/services/shop_web');
    expect(await openDialog(page, 'Restart shop_web.1', 'Downtime')).toContain('asks for stop-first');
    await confirm(page, 'Restart');
    expect(await endOf(page)).toContain('1 task restarted');
    const period = ['--since', since, '--until', String(Date.now() / 1000)];
    const filters = ['--filter', 'event=die', '--filter', 'event=start'];
    const actions = ok(await bed.docker(1, 'events', ...period, ...filters, '--format', '{{.Action}}'));
    expect(actions.trim().split('\n')).toEqual(['die', 'start']);
  });

  test('a proxy that cannot start on another host is a trouble until the domain is gone', async () => {
    await open('#/');
    await says('Everything is served');
    const { call } = api(bed.host(1));
    const body = { routes: 'http://shop.test:8080' };
    await call('POST /domain-settings', { body: { image: '127.0.0.1:1/none:1' } });
    await call('POST /services/:service/expose', { params: { service: 'shop_web' }, body });
    await says('the proxy of h2 has a fault');
    await call('POST /unexpose', { body });
    await says('Everything is served');
  });

  test('a blocked overlay network is a trouble until the firewall lets it pass', async () => {
    const rule = `table inet wall { chain in { type filter hook input priority -50; udp dport ${TUNNEL_PORT} drop; }; }`;
    ok(await bed.exec(2, ['nft', rule]));
    await says('h1 does not reach the containers of h2');
    ok(await bed.exec(2, ['nft', 'delete table inet wall']));
    await says('Everything is served');
  });
});
