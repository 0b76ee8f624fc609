/**
 * `npm run screenshots`: takes the pictures in docs/images/ from three real Docker hosts, which need root.
 * Run it on an idle machine, since the pictures show its load and how long it takes to heal.
 * With a folder as argument it writes there instead: whole pages, wide and narrow, light and dark, to judge a
 * change of the look.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { endAll } from '../cli/hosts.ts';
import { launchBrowser, openLink, startConsole } from '../console/harness.ts';
import { type Bed, ok } from '../hosts/bed.ts';
import { WEB_IMAGE } from '../hosts/images.ts';
import { deploy, mesh } from '../hosts/scenario.ts';
import { available } from '../hosts/setup.ts';
import { install } from '../packages.ts';
import { ROOT } from '../style/tree.ts';

const [review] = process.argv.slice(2);
const FOLDER = review ?? join(ROOT, 'docs/images');
const PNGQUANT = '/usr/bin/pngquant';

/** Every image is another name for the web server of the tests. */
const service = (image: string, replicas: number, more: object = {}, host?: string) => ({
  image,
  entrypoint: ['sh', '-c', 'echo "$$SHOAL_TASK on $$SHOAL_HOST listens on port 80"; exec /serve'],
  stop_grace_period: '1s',
  deploy: {
    replicas,
    resources: { reservations: { cpus: '0.1', memory: '256M' } },
    placement: { constraints: host ? [`node.hostname == ${host}`] : [] },
  },
  ...more,
});

const shop = (version: string) => ({
  services: {
    web: service('shop/web:2.0', 3, { ports: ['8080:80'] }),
    api: service(`shop/api:${version}`, 3, { environment: { RELEASE: version }, secrets: ['api_key'] }),
    db: service('shop/db:17', 1, { volumes: ['data:/data'] }, 'h1'),
  },
  volumes: { data: {} },
  secrets: { api_key: { file: join(ROOT, 'LICENSE') } },
});

const DEPLOYS = [
  ['shop', shop('1.4')],
  [
    'blog',
    { services: { web: service('blog/web:5.2', 3), search: service('blog/search:1.1', 1, {}, 'h3') } },
  ],
  ['status', { services: { probe: service('status/probe:0.9', 3) } }],
  ['shop', shop('1.5')],
] as const;

/** name, address, and a selector that shows that the screen is complete */
const SCREENS = [
  ['host', '#/hosts/h1', 'text=of all cores'],
  ['stack', '#/stacks/shop', 'table'],
  ['service', '#/services/shop_api', 'table'],
  ['logs', '#/logs?of=shop', 'h1'],
  ['shell', '#/shell/shop_api.1', '.xterm'],
  ['volumes', '#/volumes', 'table'],
  ['secrets', '#/secrets', 'table'],
  ['whatif', '#/?whatif=h1', 'dialog li'],
] as const;

/** Screens of which the manual has no picture. */
const REVIEWED = [
  ['hosts', '#/hosts', 'table'],
  ['deploys', '#/stacks/shop/deploys', 'table'],
  ['file', '#/stacks/shop/file', 'text=Show the file'],
  ['settings', '#/services/shop_api/settings', 'dl'],
] as const;

async function shoot(page: Page, name: string): Promise<void> {
  for (const width of review ? [1440, 390] : [1280])
    for (const colorScheme of review ? (['light', 'dark'] as const) : (['light'] as const)) {
      const path = join(FOLDER, review ? `${name}-${width}-${colorScheme}.png` : `console-${name}.png`);
      await page.setViewportSize({ width, height: 820 });
      await page.emulateMedia({ colorScheme });
      await sleep(review ? 500 : 1500);
      await page.screenshot({ path, fullPage: Boolean(review) });
      if (!review)
        execFileSync(PNGQUANT, ['--force', '--strip', '--nofs', '--speed=1', '--output', path, path]);
      console.log(`wrote ${path}`);
    }
}

async function deployAll(bed: Bed): Promise<void> {
  const images = new Set(
    DEPLOYS.flatMap(([, { services }]) => Object.values(services).map(({ image }) => image)),
  );
  for (const image of images)
    await Promise.all([1, 2, 3].map(async (index) => ok(await bed.docker(index, 'tag', WEB_IMAGE, image))));
  for (const [stack, compose] of DEPLOYS)
    await deploy(bed, 1, stack, JSON.stringify(compose), '--pull', 'never', '--monitor', '1s');
}

async function shootAll(bed: Bed, page: Page): Promise<void> {
  const open = async (address: string, selector: string): Promise<void> => {
    await page.goto(new URL(`/${address}`, page.url()).href);
    await page.reload();
    await page.locator(selector).first().waitFor();
  };
  for (const [name, address, selector] of [...SCREENS, ...(review ? REVIEWED : [])]) {
    await open(address, selector);
    if (name === 'file') await page.locator(selector).click();
    if (name === 'shell') {
      await page.getByText('connected', { exact: true }).waitFor();
      await page.keyboard.type('ls /run/secrets\nwget -qO- http://web\n', { delay: 50 });
    }
    await shoot(page, name);
  }
  await open('#/', 'text=Everything is running');
  await bed.kill(2);
  await page.getByText('h2 failed, everything running again').waitFor();
  await shoot(page, 'map');
  await open('#/timeline', 'table');
  await shoot(page, 'timeline');
}

const lacks = await install(console.log, ['chromium', 'pngquant']);
if (lacks) throw new Error(lacks);
if (!available().ok)
  throw new Error('real hosts cannot be raised: run `npm run hosts -- setup` as root once');
mkdirSync(FOLDER, { recursive: true });
const bed = await mesh('screens', 3);
const undo = [endAll, () => bed.down()];
try {
  await deployAll(bed);
  const served = await startConsole(['--socket', bed.host(1).shoalSocket]);
  undo.unshift(served.close);
  const browser = await launchBrowser();
  undo.unshift(() => browser.close());
  await shootAll(bed, await openLink(browser, served.url));
} finally {
  for (const step of undo) await step();
}
