/** The generated pages match the code, and leave nothing out. */
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  API_HANDLERS,
  HTTP_UPGRADE_HANDLERS,
  OPERATION_HANDLERS,
  STREAM_HANDLERS,
} from '../../agent/serve/api/endpoints/index.ts';
import { readAgentSettings } from '../../agent/startup/settings.ts';
import * as LABELS from '../../protocol/base/formats/labels.ts';
import { ROOT } from '../style/tree.ts';
import { routesOf } from './contract.ts';
import { CONFIG_EXAMPLE } from './pages/agent.ts';
import { SECTIONS } from './pages/compose.ts';
import { commandsSection, FROM_COMPOSE, withCommands } from './pages/from-compose.ts';
import { PAGES, pathOf, render } from './pages/index.ts';
import { LIMITS, sizesSection } from './pages/sizes.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

test.each(Object.keys(PAGES))('docs/reference/%s.md is up to date', async (name) => {
  const fix = `${pathOf(name)} is out of date: run \`npm run docs\` and commit the result`;
  expect(read(pathOf(name)), fix).toBe(await render(name));
});

test('the section "Commands" of docs/from-compose.md is up to date, and short', () => {
  const page = read(FROM_COMPOSE);
  expect(page, 'run `npm run docs` and commit the result').toBe(withCommands(page));
  expect(page).toContain(commandsSection());
  expect(commandsSection().match(/\S+/g)?.length).toBeLessThanOrEqual(250);
});

test('the table of sizes and timers is up to date', () => {
  expect(read(LIMITS), 'run `npm run docs` and commit the result').toContain(`${sizesSection()}## `);
  expect(sizesSection()).not.toMatch(/undefined|NaN/);
});

test('the page of the API has exactly the routes that the agent serves, each with its answer', () => {
  const described = routesOf().filter(({ parts }) => parts['out'] !== undefined);
  expect(described.map(({ name }) => name).sort()).toEqual(
    [API_HANDLERS, STREAM_HANDLERS, OPERATION_HANDLERS, HTTP_UPGRADE_HANDLERS].flatMap(Object.keys).sort(),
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

test('the page of labels has a row for each label', async () => {
  const named = Object.values(LABELS).filter((name) => !name.endsWith('.'));
  const rows = [...(await render('labels')).matchAll(/^\| `(shoal\.[^`]+)`/gm)].map(([, name]) => name);
  expect(rows.sort(), 'each needs a comment, and a heading that the page shows').toEqual(named.sort());
});

test('the agent accepts the config file of its page', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-docs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'agent.yml'), CONFIG_EXAMPLE.join('\n'));
  expect(readAgentSettings(['--config', join(folder, 'agent.yml')], {})).toMatchObject({
    name: 'h1',
    http: { address: '0.0.0.0', port: 7080 },
    labels: { zone: 'fra1', disk: 'ssd' },
  });
});
