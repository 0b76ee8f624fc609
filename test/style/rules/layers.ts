import type { Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { scripts, type Tree } from '../tree.ts';

/** Finds folders of the core or the agent that need each other, by types too. Each may need only folders that do not need it. */
export const layers: Rule = {
  name: 'the folders of protocol/ and agent/ need each other in one direction',
  check: (tree) => {
    const faults = looseCode(tree);
    let seen = 0;
    for (const top of ['protocol', 'agent']) {
      const needs = neededFolders(tree, top);
      seen += needs.size;
      for (const [folder, needed] of needs)
        for (const [other, example] of needed)
          if (reaches(needs, other, folder))
            faults.push(`${example}: ${top}/${folder}/ needs ${other}/, which needs ${folder}/ in its turn`);
    }
    return { faults, seen };
  },
  plants: [
    {
      what: 'two folders of the agent',
      files: {
        'agent/a/one.ts': "import { two } from '../b/two.ts';\nexport type One = typeof two;\n",
        'agent/b/two.ts': "import type { One } from '../a/one.ts';\nexport const two: One = 2;\n",
      },
      fault: /agent\/a\/one\.ts: agent\/a\/ needs b\/, which needs a\/ in its turn/,
    },
    {
      what: 'code beside the folders of the agent',
      files: { 'agent/a.ts': 'export const a = 1;\n' },
      fault: /agent\/a\.ts: .*move it into a folder/,
    },
    {
      what: 'two folders, one by a type',
      files: {
        'protocol/a/one.ts': "import { two } from '../b/two.ts';\nexport type One = typeof two;\n",
        'protocol/b/two.ts': "import type { One } from '../a/one.ts';\nexport const two: One = 2;\n",
      },
      fault: /protocol\/a\/one\.ts: protocol\/a\/ needs b\/, which needs a\/ in its turn/,
    },
    {
      what: 'two folders of protocol/data/',
      files: {
        'protocol/data/a/one.ts': "import '../b/two.ts';\n",
        'protocol/data/b/two.ts': "import type { One } from '../a/other.ts';\n",
      },
      fault: /protocol\/data\/a\/ needs data\/b\//,
    },
    {
      what: 'a folder of protocol/data/ and one outside',
      files: {
        'protocol/data/a/one.ts': "import '../../b/two.ts';\n",
        'protocol/b/two.ts': "type One = import('../data/a/other.ts').One;\n",
      },
      fault: /protocol\/data\/a\/ needs b\//,
    },
    {
      what: 'three folders',
      files: {
        'protocol/a/one.ts': "import type { Two } from '../b/two.ts';\nexport type One = Two;\n",
        'protocol/b/two.ts': "import type { Three } from '../c/three.ts';\nexport type Two = Three;\n",
        'protocol/c/three.ts': "import type { One } from '../a/one.ts';\nexport type Three = One;\n",
      },
      fault: /protocol\/b\/ needs c\//,
    },
  ],
};

/** Folder of a file within `top`; undefined for files beside the folders, which all may use. */
const folderOf = (path: string, top: string): string | undefined =>
  new RegExp(`^${top}/((?:(?<=^protocol/)data/)?[^/]+)/`).exec(path)?.[1];

/** Code beside the agent's folders would be a way round their order, so only types and the entry point lie there. */
const looseCode = (tree: Tree): string[] =>
  scripts(tree, 'agent')
    .filter(([path]) => folderOf(path, 'agent') === undefined && path !== 'agent/main.ts')
    .filter(([, text]) => /^export (?!interface|type)/m.test(text))
    .map(([path]) => `${path}: exports more than types: move it into a folder`);

/** For each folder the folders that it needs, each with one file as an example. */
function neededFolders(tree: Tree, top: string): Map<string, Map<string, string>> {
  const needs = new Map<string, Map<string, string>>();
  for (const [path, text] of scripts(tree, top)) {
    const folder = folderOf(path, top);
    if (folder === undefined) continue;
    const needed = needs.get(folder) ?? new Map<string, string>();
    needs.set(folder, needed);
    for (const { target } of sourceOf(path, text).imports) {
      const other = target && folderOf(target, top);
      if (other && other !== folder) needed.set(other, path);
    }
  }
  return needs;
}

function reaches(needs: Map<string, Map<string, string>>, from: string, to: string): boolean {
  const seen = new Set([from]);
  for (const folder of seen) for (const next of needs.get(folder)?.keys() ?? []) seen.add(next);
  return seen.has(to);
}
