/** The manual stays short enough to read. Only the generated pages have no limit. */
import { expect, test } from 'vitest';
import { readTree, type Tree } from '../style/tree.ts';
import { PAGES, pathOf } from './pages/index.ts';

type Covers = (path: string) => boolean;

const GENERATED = Object.keys(PAGES).map(pathOf);

const isWritten: Covers = (path) =>
  path.startsWith('docs/') && path.endsWith('.md') && !GENERATED.includes(path);
const isGuide: Covers = (path) => isWritten(path) && !path.startsWith('docs/reference/');

/** Counts as `wc -w` does, so examples and tables count too. */
function wordsOf(tree: Tree, covers: Covers): number {
  const pages = [...tree].filter(([path]) => covers(path));
  return pages.flatMap(([, text]) => text.match(/\S+/g) ?? []).length;
}

const project = readTree();

test.each<[string, number, Covers]>([
  ['the pages that are not generated', 55_000, isWritten],
  ['the guides', 33_000, isGuide],
  ['the limits and edge cases', 10_000, (path) => path === pathOf('limits')],
  ['the upgrade notes', 800, (path) => path === pathOf('upgrades')],
])('%s have at most %i words', (_, most, covers) => {
  const words = wordsOf(project, covers);
  expect(words).toBeGreaterThan(0);
  expect(words, 'see "Where a fact goes" in CONTRIBUTING.md').toBeLessThanOrEqual(most);
});

test('a new page of docs/ counts, unless it is generated', () => {
  const tree = new Map([
    ['docs/install.md', '# Install\n\nRun  it.\n'],
    ['docs/guides/jobs.md', 'Two words'],
    ['docs/reference/new.md', 'not a guide'],
    ['docs/reference/cli.md', 'not counted'],
    ['README.md', 'not counted'],
  ]);
  expect(wordsOf(tree, isGuide)).toBe(6);
  expect(wordsOf(tree, isWritten)).toBe(9);
});
