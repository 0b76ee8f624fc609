import type { Plant, Rule } from '../rule.ts';
import { type Source, sourceOf } from '../source.ts';
import { scripts, type Tree } from '../tree.ts';

/** Each row may import only from itself and from the rows before it. */
const ORDER = [
  ['base/'],
  ['connection/'],
  ['compose/'],
  ['follow/'],
  ['actions/'],
  ['setup/', 'install/', 'setup.mjs'],
  ['console/'],
  ['commands/'],
  ['main.ts', 'shoal', 'README.md'],
  ['demo/'],
];

/** Returns the folder or file directly in cli/ that a path belongs to. */
const partOf = (path: string): string => /^cli\/([^/]+\/?)/.exec(path)?.[1] ?? '';

const placeOf = (part: string): number => ORDER.findIndex((row) => row.includes(part));

export const cliWings: Rule = {
  name: 'the wings of cli/ import in one direction',
  check: (tree) => {
    const sources = scripts(tree, 'cli').map(([path, text]) => sourceOf(path, text));
    return { faults: [...layoutFaults(tree), ...sources.flatMap(importFaults)], seen: sources.length };
  },
  plants: [
    plant('a folder that has no place in the order', 'cli/a/README.md', 'A rule.', /cli\/a\/: is no wing/),
    plant('a file beside the wings', 'cli/a.ts', '', /cli\/a\.ts: is no wing/),
    plant('a wing without a README', 'cli/base/a.ts', '', /cli\/base\/README\.md: is missing/),
    plant('an import of main.ts', 'cli/commands/a.ts', "import '../main.ts';", /imports from main\.ts/),
    ...[
      "import { define } from '../commands/ps.ts';",
      "import type { A } from '../commands/ps.ts';",
      "await import('../commands/ps.ts');",
    ].map((text) => plant(text, 'cli/actions/a.ts', text, /from commands\/, which comes after actions\//)),
  ],
};

function plant(what: string, path: string, text: string, fault: RegExp): Plant {
  return { what, files: { [path]: `${text}\n` }, fault };
}

function layoutFaults(tree: Tree): string[] {
  const parts = new Set([...tree.keys()].map(partOf).filter(Boolean));
  return [...parts].flatMap((part) => {
    if (placeOf(part) < 0) return [`cli/${part}: is no wing: move it into one that cli/README.md lists`];
    const readme = `cli/${part}README.md`;
    const isMissing = part.endsWith('/') && !tree.get(readme)?.trim();
    return isMissing ? [`${readme}: is missing: state the rule of the wing`] : [];
  });
}

function importFaults({ path, imports }: Source): string[] {
  const own = partOf(path);
  return imports.flatMap(({ target = '', line }) => {
    const other = partOf(target);
    const isUpward = placeOf(other) > placeOf(own);
    return isUpward ? [`${path}:${line}: imports from ${other}, which comes after ${own}`] : [];
  });
}
