import type { Rule } from '../rule.ts';
import { type Source, sourceOf } from '../source.ts';
import { scripts } from '../tree.ts';

export const unusedExports: Rule = {
  name: 'every export of the core is used',
  check: (tree) => {
    const sources = scripts(tree).map(([path, text]) => sourceOf(path, text));
    const used = usedNames(sources);
    const core = sources.filter(({ path }) => path.startsWith('protocol/'));
    const faults = core.flatMap(({ path, exports }) =>
      exports
        .filter(({ name }) => !used.has(`${path} ${name}`) && !used.has(`${path} *`))
        .map(
          ({ name, line }) =>
            `${path}:${line}: nobody imports ${name}: take the word "export" or all of it away`,
        ),
    );
    return { faults, seen: core.reduce((sum, { exports }) => sum + exports.length, 0) };
  },
  plants: [
    {
      what: 'a constant',
      files: { 'protocol/base/time.ts': '/** \n */\nexport const now = 1;\n' },
      fault: /protocol\/base\/time\.ts:3: nobody imports now/,
    },
    {
      what: 'a type whose name another file uses for something else',
      files: { 'protocol/base/time.ts': 'export interface TaskInfo {}\n' },
      fault: /protocol\/base\/time\.ts:1: nobody imports TaskInfo/,
    },
    {
      what: 'a function used in its own file only',
      files: { 'protocol/base/time.ts': 'export function late(): void {\n  late();\n}\n' },
      fault: /protocol\/base\/time\.ts:1: nobody imports late/,
    },
  ],
};

/** `path name` of everything that any file imports or exports again, including tests. */
const usedNames = (sources: Source[]): Set<string> =>
  new Set(
    sources.flatMap(({ imports }) =>
      imports.flatMap(({ target, names }) => names.map((name) => `${target} ${name}`)),
    ),
  );
