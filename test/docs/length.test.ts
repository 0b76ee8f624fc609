/** The guides stay short enough to read. The reference is for looking things up, so it has no limit. */
import { expect, test } from 'vitest';
import { readTree, type Tree } from '../style/tree.ts';

const MAX_WORDS = 33_000;

const isGuide = (path: string): boolean =>
  path.startsWith('docs/') && path.endsWith('.md') && !path.startsWith('docs/reference/');

/** Counts as `wc -w` does, so examples and tables count too. */
function wordsOfGuides(tree: Tree): number {
  const guides = [...tree].filter(([path]) => isGuide(path));
  return guides.flatMap(([, text]) => text.match(/\S+/g) ?? []).length;
}

test(`the guides have at most ${MAX_WORDS} words together`, () => {
  const words = wordsOfGuides(readTree());
  expect(words).toBeGreaterThan(0);
  expect(words, 'move facts to docs/reference/, as CONTRIBUTING.md describes').toBeLessThanOrEqual(MAX_WORDS);
});

test('the count covers all pages of docs/ outside the reference', () => {
  const tree = new Map([
    ['docs/install.md', '# Install\n\nRun  it.\n'],
    ['docs/guides/jobs.md', 'Two words'],
    ['docs/reference/limits.md', 'not counted'],
    ['README.md', 'not counted'],
  ]);
  expect(wordsOfGuides(tree)).toBe(6);
});
