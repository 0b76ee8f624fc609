/**
 * `npm run site` builds the manual, and a browser reads it from a server on loopback, below a path as on
 * GitHub Pages.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, extname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CHROMIUM, ensureChromium } from '../../console/chromium.ts';
import { outlinesOf } from '../../docs/outline.ts';

const ROOT = join(import.meta.dirname, '../../..');
const DOCS = join(ROOT, 'docs');
const BASE = '/shoal/';
const TYPES: Record<string, string> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
const PHONE = { width: 390, height: 844 };
const DESKTOP = { width: 1280, height: 800 };
const PAGES = globSync('**/*.md', { cwd: DOCS });
const OUTLINES = outlinesOf(new Map(PAGES.map((page) => [page, readFileSync(join(DOCS, page), 'utf8')])));

function fileAt(path: string): string | undefined {
  const file = join(ROOT, 'site/dist', path.replace(/\/$/, '/index.html').slice(BASE.length));
  return path.startsWith(BASE) && existsSync(file) ? file : undefined;
}

const server = createServer((request, response) => {
  const file = fileAt(new URL(request.url ?? '', 'http://127.0.0.1').pathname);
  if (!file) response.writeHead(404).end();
  else
    response.writeHead(200, { 'content-type': TYPES[extname(file)] ?? 'text/plain' }).end(readFileSync(file));
});

const READ_PAGE = `({
  ids: [...document.querySelectorAll('[id]')].map((one) => one.id),
  links: [...document.querySelectorAll('[href], [src]')].map((one) => one.href || one.src),
  width: Math.max(...[...document.querySelectorAll('html, table')].map((one) => one.scrollWidth)),
  text: document.querySelector('main').textContent,
})`;

interface Seen {
  ids: string[];
  links: string[];
  width: number;
  text: string;
}

const noBrowser = await ensureChromium(console.log);
const seen = new Map<string | undefined, Seen>();
const CONTENTS = basename('docs/README.md');
const htmlOf = (page: string): string => BASE + page.replace('README', 'contents').replace(/\.md$/, '.html');
const seenOf = (page: string): Seen => seen.get(fileAt(htmlOf(page)))!;
let origin: string;
let browser: Browser;

async function buildAndRead(): Promise<void> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const options = ['--url', origin + BASE, '--repository', `${origin}/owner/name`, '--ref', 'v1'];
  await promisify(execFile)('npm', ['run', 'site', '--', ...options], {
    cwd: ROOT,
    env: { ...process.env, NODE_ENV: 'production' },
  });
  browser = await chromium.launch({ executablePath: CHROMIUM });
  const tab = await browser.newPage({ viewport: PHONE, javaScriptEnabled: false });
  for (const page of ['index.md', ...PAGES]) {
    await tab.goto(origin + htmlOf(page), { timeout: 120_000 });
    seen.set(fileAt(htmlOf(page)), await tab.evaluate<Seen>(READ_PAGE));
  }
}

/** Links to other sites are not followed. */
function isDead(link: string): boolean {
  if (!link.startsWith(origin)) return false;
  const { pathname, hash } = new URL(link);
  const [, source] = pathname.split('/owner/name/blob/v1/');
  if (source) return !existsSync(join(ROOT, source));
  const file = fileAt(pathname);
  return (
    !file ||
    (hash !== '' && !seen.get(file.replace(/\.md$/, '.html'))?.ids.includes(decodeURI(hash.slice(1))))
  );
}

async function search(tab: Page, word: string): Promise<void> {
  await tab.waitForFunction('document.querySelector("#app").__vue_app__ !== undefined');
  await tab.getByRole('button', { name: 'Search' }).click();
  await tab.locator('#localsearch-input').fill(word);
}

describe.skipIf(noBrowser)(`the site${noBrowser ? ` (${noBrowser})` : ''}`, () => {
  beforeAll(buildAndRead);
  afterAll(async () => {
    await browser?.close();
    server.close();
  });

  it.each([...OUTLINES])(
    '%s has no dead link, has the anchors of GitHub, and fits a phone',
    (page, { anchors }) => {
      const { ids, links, width } = seenOf(page);
      expect(links.length).toBeGreaterThan(OUTLINES.size);
      expect(links.filter(isDead)).toEqual([]);
      expect([...anchors].filter((anchor) => !ids.includes(anchor))).toEqual([]);
      expect(width).toBeLessThanOrEqual(PHONE.width);
    },
  );

  it('shows templates and angle brackets as text, and no comments', () => {
    expect(seenOf('guides/stacks.md').text).toContain('such as {{.Node.Hostname}}');
    expect(seenOf('reference/cli.md').text).toContain('--file <file>');
    expect(seenOf('reference/cli.md').text).not.toContain('Do not edit');
  });

  it('links to the repository and fills in its address, but only if it has one', async () => {
    const { forSite } = await import(join(ROOT, 'site/pages.mjs'));
    const block = '```sh\n<RELEASES> <REPOSITORY>\n```';
    const text = `[\`a\`](../LICENSE) \`[b](../b)\`\n${block}`;
    expect(forSite('a.md', text, {})).toBe(`\`a\` \`[b](../b)\`\n${block}`);
    expect(forSite('a.md', block, { repository: `${origin}/a/b` })).toContain(`${origin}/a/b/releases a/b\n`);
    expect(seenOf(CONTENTS).links).toContain(`${origin}/owner/name/blob/v1/CHANGELOG.md`);
  });

  it('lists every page in llms.txt, with a sentence', async () => {
    const text = await (await fetch(`${origin}${BASE}llms.txt`)).text();
    const listed = [...text.matchAll(/^- \[.+?\]\((.+?)\): .{10,}[.?]$/gm)].map(([, link]) => link);
    const pages = PAGES.filter((page) => !page.startsWith('README'));
    expect(listed.sort()).toEqual(pages.map((page) => origin + BASE + page).sort());
    expect(text.match(/(?<=\]\()[^)]+/g)?.filter(isDead)).toEqual([]);
  });

  it.each([PHONE, DESKTOP])(
    'says what shoal is, with its picture, in a first screen of $width px',
    async (viewport) => {
      const tab = await browser.newPage({ viewport, javaScriptEnabled: false });
      await tab.goto(origin + BASE, { timeout: 120_000 });
      expect(await tab.locator('h1 + p').textContent()).toContain('shoal runs your Compose files');
      expect(await tab.evaluate('document.querySelector("main img").naturalWidth')).toBeGreaterThan(0);
      const picture = (await tab.locator('main img').boundingBox())!;
      expect(picture.y + picture.height / 2).toBeLessThan(viewport.height);
      await tab.close();
    },
  );

  it('has the first commands and the reasons on its front page, which fits a phone and has no dead link', () => {
    const { text, ids, links, width } = seenOf('index.md');
    expect(text).toMatch(/shoal host add .+shoal deploy .+shoal domain add /s);
    expect(ids).toContain('why-choose-shoal');
    expect(links).toContain(origin + htmlOf(CONTENTS));
    expect(links.filter(isDead)).toEqual([]);
    expect(width).toBeLessThanOrEqual(PHONE.width);
  });

  it.each([
    ['cron', 'guides/jobs.md'],
    ['ssl', 'guides/domains-and-https.md'],
    ['own nginx', 'guides/domains-and-https.md'],
  ])('answers a search for "%s" with %s first', async (word, page) => {
    const tab = await browser.newPage({ viewport: DESKTOP });
    tab.setDefaultTimeout(120_000);
    await tab.goto(origin + BASE);
    await search(tab, word);
    expect(await tab.locator('a.result').first().getAttribute('href')).toContain(htmlOf(page));
    await tab.close();
  });

  it('finds "rollback" on a phone, and opens the guide', async () => {
    const tab = await browser.newPage({ viewport: PHONE });
    tab.setDefaultTimeout(120_000);
    const faults: string[] = [];
    tab.on('pageerror', ({ message }) => faults.push(message));
    tab.on('console', (line) => line.type() === 'error' && faults.push(line.text()));
    await tab.goto(origin + BASE);
    await search(tab, 'rollback');
    await tab.locator('a.result[href*="guides/updates"]').first().click();
    await tab.getByRole('heading', { level: 1, name: /Updates and rollbacks/ }).waitFor();
    expect(faults).toEqual([]);
  });
});
