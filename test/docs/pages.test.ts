/** The generated pages match the code, and leave nothing out. */
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { HANDLERS } from '../../agent/api/endpoints/index.ts';
import { OPERATIONS, STREAMS, UPGRADES } from '../../agent/api/handler.ts';
import { readSettings } from '../../agent/settings.ts';
import { ROOT } from '../style/tree.ts';
import { routesOf } from './contract.ts';
import { CONFIG_EXAMPLE } from './pages/agent.ts';
import { SECTIONS } from './pages/compose.ts';
import { PAGES, pathOf, render } from './pages/index.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

test.each(Object.keys(PAGES))('docs/reference/%s.md is up to date', async (name) => {
  const fix = `${pathOf(name)} is out of date: run \`npm run docs\` and commit the result`;
  expect(read(pathOf(name)), fix).toBe(await render(name));
});

test('the page of the API has exactly the routes that the agent serves, each with its answer', () => {
  const described = routesOf().filter(({ parts }) => parts['out'] !== undefined);
  expect(described.map(({ name }) => name).sort()).toEqual(
    [...Object.keys(HANDLERS), ...STREAMS, ...OPERATIONS, ...UPGRADES].sort(),
  );
});

test('the page of compose keys has every exported table of keys', async () => {
  const shown = new Set<unknown>(Object.values(SECTIONS).flatMap((levels) => Object.values(levels)));
  const modules: object[] = await Promise.all(
    globSync(join(ROOT, 'cli/compose/keys/*.ts')).map((file) => import(file)),
  );
  const tables = modules
    .flatMap((module) => Object.entries(module))
    .filter(([name]) => name.endsWith('_KEYS'));
  const missing = tables.filter(([, keys]) => !shown.has(keys)).map(([name]) => name);
  expect(missing, 'add them to SECTIONS in test/docs/pages/compose.ts').toEqual([]);
  expect(tables).toHaveLength(shown.size);
});

/** A string that is a name `shoal.*`, or a path into a specification that ends with one. */
const LABEL = /(?:'|[Ll]abels\.)(shoal\.[a-z.-]*[a-z])(?='|==)/g;
/** The name of a container that never exists. */
const NO_LABEL = 'shoal.nobody';

test('the page of labels has exactly the labels that the code names', async () => {
  const sources = globSync('{agent,cli,protocol}/**/*.ts', { cwd: ROOT, exclude: ['**/node_modules'] });
  const names = (texts: string[], pattern: RegExp): string[] =>
    [...new Set(texts.flatMap((text) => [...text.matchAll(pattern)].map(([, name = '']) => name)))].sort();
  const used = names(sources.map(read), LABEL).filter((name) => name !== NO_LABEL);
  const described = names([await render('labels')], /^\| `(shoal\.[^`]+)`/gm);
  expect(described, 'describe each label in test/docs/pages/labels.ts, then run `npm run docs`').toEqual(
    used,
  );
});

test('the agent accepts the config file of its page', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-docs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'agent.yml'), CONFIG_EXAMPLE.join('\n'));
  expect(readSettings(['--config', join(folder, 'agent.yml')], {})).toMatchObject({
    name: 'h1',
    http: { address: '0.0.0.0', port: 7080 },
    labels: { zone: 'fra1', disk: 'ssd' },
  });
});
