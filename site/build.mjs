/** `npm run site`: installs VitePress if it is missing, and builds the manual into `site/dist`. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT, runMain, SetupError } from '../cli/setup.mjs';
import { forSite, frontPage, llmsText, sitePath } from './pages.mjs';

const SITE = join(ROOT, 'site');
const DOCS = join(ROOT, 'docs');
const SOURCES = join(SITE, '.build');
const OUT = join(SITE, 'dist');

function readOptions() {
  const text = { type: 'string' };
  try {
    const { values } = parseArgs({ options: { url: text, repository: text, ref: text } });
    const address = (given) => given && new URL(given).href.replace(/\/$/, '');
    return { url: address(values.url), repository: address(values.repository), ref: values.ref ?? 'HEAD' };
  } catch (error) {
    throw new SetupError(`${error.message}: the options are --url URL, --repository URL and --ref TAG`);
  }
}

function run(program, ...args) {
  const { status } = spawnSync(program, args, { cwd: SITE, stdio: 'inherit' });
  if (status !== 0) throw new SetupError(`\`${program} ${args.join(' ')}\` failed in site/: see above`);
}

function installTools() {
  const lock = readFileSync(join(SITE, 'package-lock.json'), 'utf8');
  const installed = join(SITE, 'node_modules/.installed');
  if (existsSync(installed) && readFileSync(installed, 'utf8') === lock) return;
  run('npm', 'ci', '--prefix', SITE, '--include=dev', '--ignore-scripts');
  writeFileSync(installed, lock);
}

await runMain('npm run site', () => {
  const options = readOptions();
  installTools();
  const paths = readdirSync(DOCS, { recursive: true }).filter((path) => path.endsWith('.md'));
  const pages = new Map(
    paths.map((path) => [sitePath(path), forSite(path, readFileSync(join(DOCS, path), 'utf8'), options)]),
  );
  pages.set('index.md', frontPage(readFileSync(join(SITE, 'front.md'), 'utf8'), options));
  rmSync(SOURCES, { recursive: true, force: true });
  cpSync(DOCS, SOURCES, { recursive: true, filter: (path) => !path.endsWith('.md') });
  for (const [path, text] of pages) writeFileSync(join(SOURCES, path), text);
  const base = options.url ? new URL(`${options.url}/`).pathname : '/';
  run(process.execPath, 'node_modules/vitepress/bin/vitepress.js', 'build', '--base', base);
  // llms.txt links to the Markdown.
  cpSync(SOURCES, OUT, { recursive: true });
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  writeFileSync(join(OUT, 'llms.txt'), llmsText(manifest, pages, options.url));
  process.stdout.write(`${pages.size} pages are in site/dist\n`);
});
