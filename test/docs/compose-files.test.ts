/**
 * `shoal deploy --dry-run` accepts each compose file of the docs and of examples/, and finds hosts for its
 * tasks.
 *
 * - A block of `yaml` with `services:` at its top level is a whole compose file. Write a fragment without
 *   that line.
 * - A block that is indented by four spaces holds keys of a service. It must be accepted, but needs no host.
 * - Variables need a default, as in `${TAG:-1}`. External secrets and configs are stored first.
 * - Files of `env_file`, `build` and `file` are made for a block. An example must have them, unless its
 *   README names them.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT, readTree } from '../style/tree.ts';
import { dryRunFault } from './dry-run.ts';
import { outlinesOf } from './outline.ts';

const tree = readTree();

const blocksLike = (pattern: RegExp): string[][] =>
  [...outlinesOf(tree)].flatMap(([path, { blocks }]) =>
    blocks
      .filter(({ language, text }) => /^ya?ml$/.test(language) && pattern.test(text))
      .map(({ line, text }) => [`${path}:${line}`, text]),
  );
const BLOCKS = blocksLike(/^services:/m);
const FRAGMENTS = blocksLike(/^ {4}\w/);
const EXAMPLES = [...tree.keys()].filter((path) => /^examples\/[^/]+\/(docker-)?compose\.ya?ml$/.test(path));

/** The folder's name is the default name of the stack. */
function emptyFolder(name: string): string {
  const parent = mkdtempSync(join(tmpdir(), 'shoal-docs-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  mkdirSync(join(parent, name));
  return join(parent, name);
}

function faultOfBlock(text: string, isProvided = true): Promise<string> {
  const folder = emptyFolder('shop');
  writeFileSync(join(folder, 'compose.yaml'), text);
  return dryRunFault(folder, 'compose.yaml', () => isProvided);
}

test('the docs have compose files, and each folder of examples/ has one', () => {
  expect(BLOCKS.length).toBeGreaterThan(0);
  const folders = new Set([...tree.keys()].flatMap((path) => /^examples\/[^/]+(?=\/)/.exec(path) ?? []));
  expect(new Set(EXAMPLES.map((path) => dirname(path)))).toEqual(folders);
});

test.each(BLOCKS)('the compose file at %s deploys', async (_, text) => {
  expect(await faultOfBlock(text)).toBe('');
});

test.each(FRAGMENTS)('the keys of a service at %s are accepted', async (_, text) => {
  const fault = await faultOfBlock(`services:\n  web:\n    image: nginx\n${text}`);
  expect(fault).toMatch(/^$|no host (takes it|has the label)/);
});

test.each(EXAMPLES)('%s deploys', async (path) => {
  const folder = emptyFolder(basename(dirname(path)));
  cpSync(join(ROOT, dirname(path)), folder, { recursive: true });
  const readme = tree.get(join(dirname(path), 'README.md')) ?? '';
  expect(await dryRunFault(folder, basename(path), (file) => readme.includes(basename(file)))).toBe('');
});

test.each([
  ['an unknown key', 'replicas: 2', 'unknown key'],
  ['a misspelt setting', 'x-shoal: {rebalanse: true}', 'no effect here'],
  ['a variable without a default', 'hostname: a$NAME', 'is not set'],
  ['a missing file', 'env_file: a.env', 'a.env'],
  ['a task that no host takes', 'deploy: {placement: {constraints: [node.labels.disk == tape]}}', 'tape'],
  ['a file that only the agent refuses', 'ports: ["80:80"]}, b: {image: nginx, ports: ["80:81"]', 'port 80'],
])('the check finds %s', async (_, keys, fault) => {
  expect(await faultOfBlock(`services: {web: {image: nginx, ${keys}}}`, false)).toContain(fault);
});
