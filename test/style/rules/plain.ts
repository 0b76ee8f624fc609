import type { Plant, Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { lineOf, scripts } from '../tree.ts';

/** A conditional spread, such as `...(isOn && { a })`, does not match. */
const SPREAD_OF_LITERAL = /\.\.\.[\s(]*\{/g;
const CONSTANT = /\b(?:const|let)\s+([A-Z][A-Z\d_]*)\b/g;

const SPELLINGS = [
  {
    prefix: 'MAX_',
    others: /(?:^|_)(?:MOST|LONGEST|LARGEST|WIDEST|MAXIMUM|CEILING)(?:_|$)|_(?:MAX|LIMIT)(?:_|$)|^MAX$/,
  },
  { prefix: 'MIN_', others: /(?:^|_)(?:LEAST|SHORTEST|SMALLEST|NARROWEST|MINIMUM)(?:_|$)|_MIN(?:_|$)|^MIN$/ },
];

function faultsOf(path: string, text: string): string[] {
  const { code } = sourceOf(path, text);
  const faults: string[] = [];
  for (const { index } of code.matchAll(SPREAD_OF_LITERAL))
    faults.push(
      `${path}:${lineOf(text, index)}: a spread of an object literal: write its properties in place`,
    );
  for (const { index, 1: name = '' } of code.matchAll(CONSTANT)) {
    const spelling = SPELLINGS.find(({ others }) => others.test(name));
    if (spelling)
      faults.push(
        `${path}:${lineOf(text, index)}: ${name} is a limit: start its name with ${spelling.prefix}`,
      );
  }
  return faults;
}

export const plain: Rule = {
  name: 'no object literal is spread, and limits are spelled MAX_ or MIN_',
  check: (tree) => {
    const files = scripts(tree, 'agent', 'cli', 'protocol', 'sim');
    return { faults: files.flatMap(([path, text]) => faultsOf(path, text)), seen: files.length };
  },
  plants: [
    plant('a spread of a literal', 'const a = { b, ...{ c, d } };', /a\.ts:1: a spread/),
    plant('such a spread in parentheses', 'const a = {\n  ...({ c } as C),\n};', /a\.ts:2: a spread/),
    {
      what: 'such a spread in JSX',
      files: { 'cli/a.tsx': 'const a = <A {...{ b, c }} />;\n' },
      fault: /a\.tsx:1: a spread/,
    },
    ...['MOST', 'MOST_HOSTS', 'LONGEST_MS', 'BYTES_MAX', 'PAUSE_MAX_MS', 'PAUSE_LIMIT_MS'].map((name) =>
      limit(name, 'MAX_'),
    ),
    ...['LEAST_BYTES', 'SHORTEST_MS', 'BYTES_MIN'].map((name) => limit(name, 'MIN_')),
  ],
};

function plant(what: string, text: string, fault: RegExp): Plant {
  return { what, files: { 'agent/a.ts': `${text}\n` }, fault };
}

function limit(name: string, prefix: string): Plant {
  return plant(
    `the limit ${name}`,
    `export const ${name} = 1;`,
    new RegExp(`${name} is a limit: .* ${prefix}`),
  );
}
