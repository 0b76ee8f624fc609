import type { Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { scripts } from '../tree.ts';

/** The formatter keeps code within this width, but leaves comments as they are. */
const MAX_COLUMNS = 110;
/** The linter reads only the first line of this comment. */
const SUPPRESSION = /^\s*\/\/ biome-ignore/;

function faultsIn(path: string, text: string): string[] {
  const { comments } = sourceOf(path, text);
  const faults: string[] = [];
  let start = 0;
  for (const [at, line] of text.split('\n').entries()) {
    const end = start + line.length;
    const isTooWide = line.length > MAX_COLUMNS && !SUPPRESSION.test(line);
    if (isTooWide && comments.some(([from, to]) => from < end && end <= to))
      faults.push(`${path}:${at + 1}: a comment exceeds ${MAX_COLUMNS} columns: wrap it`);
    start = end + 1;
  }
  return faults;
}

const WORDS = 'word '.repeat(22);

export const commentWidth: Rule = {
  name: `comments fit into ${MAX_COLUMNS} columns`,
  check: (tree) => {
    const files = scripts(tree);
    return { faults: files.flatMap(([path, text]) => faultsIn(path, text)), seen: files.length };
  },
  plants: [
    ['a line comment', `\n// ${WORDS}`],
    ['a line of a block', `/**\n * ${WORDS}\n */`],
    ['a comment after code', `\nconst a = 1; /* ${WORDS} */`],
  ].map(([what = '', text]) => ({
    what,
    files: { 'agent/a.ts': `${text}\n` },
    fault: /agent\/a\.ts:2: a comment exceeds/,
  })),
};
