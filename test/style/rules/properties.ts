import type { Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { lineOf, scripts } from '../tree.ts';

const NOT_AWAITED = /(?<!(?:\bawait|\bawait expect\(|\breturn|=>)\s*)\bfc\s*\.assert\(/g;

export const properties: Rule = {
  name: 'each property test awaits its result',
  check: (tree) => {
    const files = scripts(tree, 'test', 'sim');
    const faults = files.flatMap(([path, text]) =>
      [...sourceOf(path, text).code.matchAll(NOT_AWAITED)].map(
        ({ index }) => `${path}:${lineOf(text, index)}: await fc.assert, or the test ends before its law`,
      ),
    );
    return { faults, seen: files.length };
  },
  plants: [
    {
      what: 'a law that nobody waits for',
      files: { 'test/a.test.ts': "it('holds', () => {\n  fc.assert(law);\n});\n" },
      fault: /a\.test\.ts:2: await fc\.assert/,
    },
  ],
};
