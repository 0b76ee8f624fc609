import type { Plant, Rule } from '../rule.ts';
import { type Source, sourceOf } from '../source.ts';
import { scripts, type Tree } from '../tree.ts';

/** Each may import values only from itself and from those before it. */
const WINGS = [
  'base',
  'rows',
  'membership',
  'gossip',
  'model',
  'auction',
  'network',
  'reconcile',
  'views',
  'control',
];
/** These stand above all wings. */
const ENTRY_POINTS = ['agent', 'hear', 'pace', 'read-only', 'settle'].map((name) => `protocol/${name}.ts`);

const wingOf = (path: string): string | undefined => /^protocol\/([^/]+)\//.exec(path)?.[1];

function rankOf(path: string): number {
  const wing = wingOf(path);
  return wing === undefined ? WINGS.length : WINGS.indexOf(wing);
}

export const coreWings: Rule = {
  name: 'protocol/ has ten wings, whose imports of values run only downward',
  check: (tree) => {
    const sources = scripts(tree, 'protocol').map(([path, text]) => sourceOf(path, text));
    return {
      faults: [...layoutFaults(tree, sources), ...sources.flatMap(importFaults)],
      seen: sources.length,
    };
  },
  plants: [
    plant('an eleventh wing', 'protocol/shared/a.ts', '', /protocol\/shared\/: is no wing/),
    plant('a wing without a README', 'protocol/views/a.ts', '', /protocol\/views\/README\.md: is missing/),
    plant('a file beside the wings', 'protocol/a.ts', '', /protocol\/a\.ts: is no entry point/),
    plant('an import of an entry point', 'protocol/base/a.ts', "import '../agent.ts';", /a\.ts:1: .*above/),
    plant(
      'types in braces',
      'protocol/base/a.ts',
      "import { type A } from '../rows/a.ts';",
      /a\.ts:1: .*above/,
    ),
    ...WINGS.slice(1).map((later, at) =>
      plant(
        `${WINGS[at]} -> ${later}`,
        `protocol/${WINGS[at]}/a.ts`,
        `import '../${later}/a.ts';`,
        /a\.ts:1: .*above/,
      ),
    ),
  ],
};

function plant(what: string, path: string, text: string, fault: RegExp): Plant {
  return { what, files: { [path]: `${text}\n` }, fault };
}

function layoutFaults(tree: Tree, sources: readonly Source[]): string[] {
  const paths = sources.map(({ path }) => path);
  const folders = [...new Set(paths.flatMap((path) => wingOf(path) ?? []))];
  const strangers = folders.filter((folder) => !WINGS.includes(folder));
  const readmes = folders.map((folder) => `protocol/${folder}/README.md`);
  const loose = paths.filter((path) => !wingOf(path) && !ENTRY_POINTS.includes(path));
  return [
    ...strangers.map((folder) => `protocol/${folder}/: is no wing: move it into one of ${WINGS.join(', ')}`),
    ...readmes
      .filter((path) => !tree.get(path)?.trim())
      .map((path) => `${path}: is missing: say what the wing does`),
    ...loose.map((path) => `${path}: is no entry point: move it into a wing`),
  ];
}

function importFaults({ path, imports }: Source): string[] {
  return imports.flatMap(({ target, line, kind }) => {
    if (kind === 'type' || !target?.startsWith('protocol/') || rankOf(target) <= rankOf(path)) return [];
    return `${path}:${line}: imports a value from ${target}, which stands above it: move the value down`;
  });
}
