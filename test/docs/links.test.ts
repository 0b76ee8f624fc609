/**
 * Each link of each Markdown file leads to a file of the project, and to a heading there. Links to the web
 * are not followed.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { didYouMean } from '../../protocol/base/text/nearest.ts';
import { ROOT, readTree, type Tree } from '../style/tree.ts';
import { outlinesOf } from './outline.ts';

/** `exists` also knows folders, and files that are no text. */
function brokenLinks(tree: Tree, exists = (path: string): boolean => tree.has(path)): string[] {
  const outlines = outlinesOf(tree);
  function faultOf(from: string, target: string): string | undefined {
    if (/^[a-z]+:/.test(target)) return undefined;
    if (target === '') return 'the link has no target';
    const [file = '', anchor] = target.split('#').map(decodeURIComponent);
    const path = file === '' ? from : join(dirname(from), file);
    if (file.startsWith('/') || path.startsWith('..')) return 'write a relative path within the project';
    if (!exists(path)) return `there is no ${path}`;
    const anchors = (outlines.get(path) ?? outlines.get(join(path, 'README.md')))?.anchors;
    if (anchor === undefined || anchors?.has(anchor)) return undefined;
    return `${path} has no such heading${didYouMean(anchor, [...(anchors ?? [])])}`;
  }
  return [...outlines].flatMap(([path, { links }]) =>
    links.flatMap(({ line, target }) => {
      const fault = faultOf(path, target);
      return fault === undefined ? [] : `${path}:${line}: ${target}: ${fault}`;
    }),
  );
}

const project = readTree();

test('all links and anchors lead somewhere', () => {
  expect(brokenLinks(project, (path) => existsSync(join(ROOT, path)))).toEqual([]);
});

test('each page of docs/ is at most two clicks from the README', () => {
  const outlines = outlinesOf(project);
  const linkedFrom = (path: string): string[] =>
    outlines.get(path)?.links.map(({ target }) => join(dirname(path), target.split('#')[0] ?? '')) ?? [];
  const near = linkedFrom('README.md').flatMap((path) => [path, ...linkedFrom(path)]);
  const pages = [...outlines.keys()].filter((path) => path.startsWith('docs/'));
  expect(pages.length).toBeGreaterThan(0);
  expect(
    pages.filter((path) => !near.includes(path)),
    'link them in README.md',
  ).toEqual([]);
});

const OTHER = '# One\n## `--json` and [more](#one)?\n## One\n```sh\n# comment\n```\n';
const faultsOf = (text: string): string[] =>
  brokenLinks(
    new Map([
      ['docs/a.md', `# A\n${text}\n`],
      ['b.md', OTHER],
    ]),
  );

test.each([
  ['a missing file', '[x](b.md)', 'b.md: there is no docs/b.md'],
  ['a missing heading', '[x](../b.md#ones)', 'b.md has no such heading; did you mean one'],
  ['a missing heading of the same page', '[x](#one)', 'docs/a.md has no such heading'],
  ['a comment in a code block, taken for a heading', '[x](../b.md#comment)', 'no such heading'],
  ['a link whose text is code', '[`x`](c.md)', 'there is no docs/c.md'],
  ['a missing image', '![x](c.png "title")', 'there is no docs/c.png'],
  ['a definition', '[x]: c.md', 'there is no docs/c.md'],
  ['a path outside of the project', '[x](../../b.md)', 'within the project'],
])('the check finds %s', (_, text, fault) => {
  expect(faultsOf(text)).toEqual([expect.stringMatching(/^docs\/a\.md:2: /)]);
  expect(faultsOf(text)[0]).toContain(fault);
});

test("the check knows GitHub's anchors, and skips code and the web", () => {
  const links = '[x](../b.md#--json-and-more) [x](../b.md#one-1) [x](#a) [x](https://example.com/#a)';
  expect(faultsOf(`${links} \`[x](c.md)\`\n  \`\`\`\n  [x](c.md)\n  \`\`\``)).toEqual([]);
});
