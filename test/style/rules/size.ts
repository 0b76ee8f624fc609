import type { Rule } from '../rule.ts';
import { type FunctionSpan, sourceOf } from '../source.ts';
import { scripts } from '../tree.ts';

const MAX_FILE_LINES = 400;
const MAX_FUNCTION_LINES = 70;

/** Counts lines without those of inner functions, so that a closure made of small functions is small. */
function ownLines(outer: FunctionSpan, all: FunctionSpan[]): number {
  const inside = all.filter((f) => f !== outer && contains(outer, f));
  const direct = inside.filter((f) => !inside.some((other) => other !== f && contains(other, f)));
  return direct.reduce((lines, f) => lines - f.lines, outer.lines);
}

const contains = (outer: FunctionSpan, inner: FunctionSpan): boolean =>
  inner.line > outer.line && inner.line + inner.lines <= outer.line + outer.lines;

export const size: Rule = {
  name: 'files and functions stay small',
  check: (tree) => {
    const sources = scripts(tree).map(([path, text]) => sourceOf(path, text));
    const faults = sources.flatMap(({ path, text, functions }) => {
      const lines = text.trimEnd().split('\n').length;
      const blocks = functions.filter(({ hasBlock }) => hasBlock);
      const long = blocks
        .filter((f) => !f.isListOfTests)
        .map((f) => ({ ...f, lines: ownLines(f, blocks) }))
        .filter((f) => f.lines > MAX_FUNCTION_LINES);
      return [
        ...(lines > MAX_FILE_LINES
          ? [`${path}: ${lines} lines, more than ${MAX_FILE_LINES}: give each job its file`]
          : []),
        ...long.map(
          (f) =>
            `${path}:${f.line}: a function has ${f.lines} lines, more than ${MAX_FUNCTION_LINES}: split it`,
        ),
      ];
    });
    return { faults, seen: sources.reduce((sum, { functions }) => sum + functions.length, 0) };
  },
  plants: [
    {
      what: 'a long file',
      files: { 'agent/a.ts': '// line\n'.repeat(401) },
      fault: /agent\/a\.ts: 401 lines/,
    },
    {
      what: 'a file that is long by one comment and one template',
      files: { 'agent/a.ts': `/*${'\n'.repeat(200)}*/ \`${'\n'.repeat(200)}\`;\n` },
      fault: /agent\/a\.ts: 401 lines/,
    },
    long('a function', 'export function long(a: { b: string }): { c: string } | undefined {', '}'),
    long('an arrow function', 'export const long = async (a = (1)): Promise<{ b: number }> => {', '};'),
    long('a method', 'export const object = {\n  async long<T>(a: T): Promise<T> {', '}};'),
    long('a callback', "export const b = a.map('{', /[{]/, (long) => {", '});'),
    long('the inside of a block of tests', "describe('x', () => {\n  test('{', () => {", '})});'),
  ],
};

function long(what: string, head: string, end: string): Rule['plants'][number] {
  return {
    what: `${what} of 71 lines`,
    files: { 'agent/a.ts': `${head}\n${'  // {\n'.repeat(69)}${end}\n` },
    fault: new RegExp(`agent/a\\.ts:${head.split('\n').length}: a function has 71 lines`),
  };
}
