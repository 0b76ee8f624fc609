import type { Plant, Rule } from '../rule.ts';
import { type Source, sourceOf } from '../source.ts';
import { lineOf, scripts, type Tree } from '../tree.ts';

/** Each may import only from those before it. */
const WINGS = ['base', 'drivers', 'loop', 'between', 'features', 'data', 'serve', 'startup'];
const MAX_WINGS = 9;
const MAIN = 'agent/main.ts';

const wingOf = (path: string): string | undefined => /^agent\/([^/]+)\//.exec(path)?.[1];

export const wings: Rule = {
  name: 'the wings of agent/ import in one direction, and only startup/ knows `RunningMember`',
  check: (tree) => {
    const sources = scripts(tree).map(([path, text]) => sourceOf(path, text));
    return {
      faults: [...layoutFaults(tree), ...sources.flatMap(importFaults), ...sources.flatMap(memberFaults)],
      seen: sources.filter(({ path }) => wingOf(path)).length,
    };
  },
  plants: [
    {
      what: 'ten folders',
      files: Object.fromEntries([...WINGS, 'a', 'b'].map((wing) => [`agent/${wing}/README.md`, 'A rule.'])),
      fault: /agent\/: has 10 folders/,
    },
    plant(
      'a folder that has no place in the order',
      'agent/a/README.md',
      'A rule.',
      /agent\/a\/: is no wing/,
    ),
    plant('a wing without a README', 'agent/base/a.ts', '', /agent\/base\/README\.md: is missing/),
    plant(
      'types beside the wings',
      'agent/a.ts',
      'export type A = 1;',
      /agent\/a\.ts: .*move it into a wing/,
    ),
    plant('a script beside the wings', 'agent/a.mjs', '', /agent\/a\.mjs: .*move it into a wing/),
    plant('an import of main.ts', 'agent/startup/a.ts', "import '../main.ts';", /a\.ts:1: .*entry point/),
    plant('main.ts in a test', 'test/a.ts', "import('../agent/main.ts');", /a\.ts:1: .*entry point/),
    ...WINGS.slice(1).map((later, at) =>
      plant(
        `${WINGS[at]} -> ${later}`,
        `agent/${WINGS[at]}/a.ts`,
        `import '../${later}/a.ts';`,
        /comes after/,
      ),
    ),
    ...[
      "import type { A } from '../../data/a.ts';",
      "export * from '../../data/a.ts';",
      "export type { A } from '../../data/a.ts';",
      "type A = import('../../data/a.ts').A;",
      "await import('../../data/a.ts');",
      'await import(`../../data/a.ts`);',
      "const program = new URL('../../data/a.ts', import.meta.url);",
    ].map((text) =>
      plant(text, 'agent/base/b/a.ts', text, /a\.ts:1: imports from data\/, which comes after base\//),
    ),
    plant(
      'a `RunningMember` in another wing',
      'agent/base/a.ts',
      'export interface RunningMember {}',
      /a\.ts:1: names RunningMember/,
    ),
    plant(
      'a `RunningMember` in main.ts',
      MAIN,
      "import type { RunningMember as All } from './startup/parts.ts';",
      /main\.ts:1: names RunningMember/,
    ),
  ],
};

function plant(what: string, path: string, text: string, fault: RegExp): Plant {
  return { what, files: { [path]: `${text}\n` }, fault };
}

function layoutFaults(tree: Tree): string[] {
  const paths = [...tree.keys()].filter((path) => path.startsWith('agent/'));
  const folders = [...new Set(paths.flatMap((path) => wingOf(path) ?? []))];
  return [
    ...(folders.length > MAX_WINGS ? [`agent/: has ${folders.length} folders, more than ${MAX_WINGS}`] : []),
    ...folders
      .filter((folder) => !WINGS.includes(folder))
      .map((folder) => `agent/${folder}/: is no wing: move it into one of ${WINGS.join(', ')}`),
    ...folders
      .map((folder) => `agent/${folder}/README.md`)
      .filter((readme) => !tree.get(readme)?.trim())
      .map((readme) => `${readme}: is missing: state the rule of the wing`),
    ...paths
      .filter((path) => !wingOf(path) && path !== MAIN && path !== 'agent/README.md')
      .map((path) => `${path}: would be a way round the order: move it into a wing`),
  ];
}

function importFaults({ path, imports }: Source): string[] {
  const own = wingOf(path);
  return imports.flatMap(({ target = '', line, kind }) => {
    // Code outside the wings may name the entry point to start an agent.
    if (target === MAIN && (own || kind !== 'url'))
      return [`${path}:${line}: imports the entry point ${MAIN}`];
    const other = wingOf(target);
    return own && other && WINGS.indexOf(other) > WINGS.indexOf(own)
      ? [`${path}:${line}: imports from ${other}/, which comes after ${own}/`]
      : [];
  });
}

function memberFaults({ path, text, code }: Source): string[] {
  if (!path.startsWith('agent/') || wingOf(path) === 'startup') return [];
  const at = code.search(/\bRunningMember\b/);
  return at < 0
    ? []
    : [`${path}:${lineOf(text, at)}: names RunningMember: declare the few parts that it needs`];
}
