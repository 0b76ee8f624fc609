/**
 * `npm run screenshots`: takes the pictures in docs/images/ from a real mesh of three agents with the process engine.
 * Run it on an idle machine, since the pictures show its load and how long it takes to heal.
 * With a folder as argument it writes there instead: whole pages, wide and narrow, light and dark, to judge a change of the look.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { ensureChromium } from '../console/chromium.ts';
import { type Bed, raiseConsole } from '../console/harness.ts';
import { install } from '../hosts/setup.ts';
import { ROOT } from '../style/tree.ts';

const [review] = process.argv.slice(2);
const FOLDER = review ?? join(ROOT, 'docs/images');
const PNGQUANT = '/usr/bin/pngquant';

/** Every service runs the sample server of `npm start`. */
const service = (image: string, replicas: number, more: object = {}, host?: string) => ({
  image,
  command: [process.execPath, join(ROOT, 'cli/demo/server.mjs')],
  ports: [{ target: 8080, mode: 'host' }],
  stop_grace_period: '1s',
  deploy: {
    replicas,
    resources: { reservations: { cpus: '0.1', memory: '256M' } },
    placement: { constraints: host ? [`node.hostname == ${host}`] : [] },
  },
  ...more,
});

const shop = (version: string): string =>
  JSON.stringify({
    services: {
      web: service('shop/web:2.0', 3),
      api: service(`shop/api:${version}`, 3, {
        environment: { DB_PASSWORD: 'example', RELEASE: version },
        secrets: ['api_key'],
      }),
      worker: service('shop/worker:1.4', 3),
      db: service('shop/db:17', 1, { volumes: ['data:/data'] }, 'h1'),
    },
    volumes: { data: {} },
    secrets: { api_key: { file: join(ROOT, 'LICENSE') } },
  });

const OTHERS = {
  blog: { web: service('blog/web:5.2', 3), search: service('blog/search:1.1', 1, {}, 'h3') },
  status: { probe: service('status/probe:0.9', 3) },
};

/** name, address, and a selector that shows that the screen is complete */
const SCREENS = [
  ['host', '#/hosts/h1', 'table'],
  ['stack', '#/stacks/shop', 'table'],
  ['service', '#/services/shop_api', 'table'],
  ['logs', '#/logs?of=shop', 'h1'],
  ['shell', '#/shell/shop_api.1', '.xterm'],
  ['volumes', '#/volumes', 'table'],
  ['names', '#/names', 'table'],
  ['whatif', '#/?whatif=h1', 'dialog li'],
] as const;

async function shoot(page: Page, name: string): Promise<void> {
  for (const width of review ? [1440, 390] : [1280])
    for (const colorScheme of review ? (['light', 'dark'] as const) : (['light'] as const)) {
      const path = join(FOLDER, review ? `${name}-${width}-${colorScheme}.png` : `console-${name}.png`);
      await page.setViewportSize({ width, height: 800 });
      await page.emulateMedia({ colorScheme });
      await sleep(review ? 500 : 1500);
      await page.screenshot({ path, fullPage: Boolean(review) });
      if (!review)
        execFileSync(PNGQUANT, ['--force', '--strip', '--nofs', '--speed=1', '--output', path, path]);
      console.log(`wrote ${path}`);
    }
}

async function shootAll({ deploy, open, kill }: Bed): Promise<void> {
  await deploy('shop', shop('1.4'), '--pull', 'never');
  for (const [stack, services] of Object.entries(OTHERS))
    await deploy(stack, JSON.stringify({ services }), '--pull', 'never');
  await deploy('shop', shop('1.5'), '--pull', 'never');
  for (const [name, address, selector] of SCREENS) {
    const page = await open(address);
    await page.locator(selector).first().waitFor();
    if (name === 'shell')
      await page.keyboard.type('env | grep -E "SHOAL_(TASK|HOST)=|RELEASE"\n', { delay: 50 });
    await shoot(page, name);
  }
  const page = await open('#/');
  await page.getByText('Everything is served').waitFor();
  await kill('h2');
  await page.getByText('h2 lost, everything served again').waitFor();
  await shoot(page, 'map');
  await shoot(await open('#/timeline'), 'timeline');
}

const lacks =
  (await ensureChromium(console.log)) ??
  (existsSync(PNGQUANT) ? undefined : await install(console.log, ['pngquant', 'fonts-inter'], 'screenshots'));
if (lacks) throw new Error(lacks);
mkdirSync(FOLDER, { recursive: true });
const bed = await raiseConsole();
await shootAll(bed).finally(bed.close);
