/** Compose files beyond a limit are refused in one line. */
import { expect, it } from 'vitest';
import { load, mistakes, withKeys } from './load-text.ts';

const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');
const includes = (count: number, times: number) =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [
      `${index}.yml`,
      `x-a: [${'a,'.repeat(50)}]\ninclude: [${`${index + 1}.yml,`.repeat(index + 1 < count ? times : 0)}]`,
    ]),
  );

it.each([
  ['size', withKeys(`# ${'x'.repeat(4 * 1024 * 1024)}`), {}, 'a.yaml: larger than 4 MB'],
  ['open brackets', `a: ${'['.repeat(100_000)}`, {}, 'nested more than 100 levels'],
  ['indents', lines(101, (at) => `${' '.repeat(at)}a:`), {}, 'nested more than 100 levels'],
  [
    'aliases in a chain',
    `a0: &a0 x\n${lines(101, (at) => `a${at + 1}: &a${at + 1} [*a${at}]`)}`,
    {},
    'nested more',
  ],
  ['list items', `a: [${'a,'.repeat(1_000_000)}]`, {}, 'more than 100,000 keys and list items'],
  [
    'aliases of a long text',
    `a: &a ${'x'.repeat(1_000_000)}\nb: [${'*a,'.repeat(20)}]`,
    {},
    'more than 16 MB',
  ],
  ['includes that double', 'include: [0.yml]', includes(30, 2), 'more than 100,000 keys and list items'],
  ['includes in a chain', 'include: [0.yml]', includes(102, 1), 'more than 100 files include each other'],
  [
    'extends in a chain',
    `services:\n${lines(102, (at) => `  s${at}: {extends: s${at + 1}}`)}`,
    {},
    'more than 100 services extend',
  ],
  [
    'variables that double',
    withKeys(),
    { '.env': `A0=x\n${lines(23, (at) => `A${at + 1}=$A${at}$A${at}`)}` },
    'larger than 4 MB',
  ],
])('%s', (_, text, beside, line) => {
  expect(mistakes(text, { beside })).toEqual([expect.stringContaining(line)]);
});

it('a file with 20,000 keys and as many aliases is read', () => {
  const text = `${withKeys()}x-a: &a 1\nx-b:\n${lines(20_000, (at) => `  k${at}: *a`)}`;
  expect(load(text).services).toHaveLength(1);
});

it('an alias means the last anchor before it', () => {
  const text = 'x-a: &i one\nx-b: &i two\nservices: {web: {image: *i}}\nx-c: &i three';
  expect(load(text).services[0]?.TaskTemplate.ContainerSpec.Image).toBe('two:latest');
});

it('a second YAML document is refused, unless it is empty', () => {
  const text = '---\nservices: {web: {image: a}}\n---\n# nothing\n';
  expect(load(text).services).toHaveLength(1);
  expect(mistakes(`${text}---\nservices: {db: {image: b}}`)).toEqual([
    expect.stringMatching(/^a.yaml:5:1: a second YAML document/),
  ]);
});
