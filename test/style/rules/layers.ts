import type { Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { scripts, type Tree } from '../tree.ts';

/**
 * A folder in a wing of the core or of the agent. In the agent, a file beside the folders is a part too,
 * since a circle may lead through it. All folders of the core may use the files beside them.
 */
const PART = /^protocol\/[^/]+\/[^/]+\/|^agent\/[^/]+\/[^/]+\/?/;

/** Imports between wings have rules of their own. */
const wingOf = (path: string): string => path.split('/', 2).join('/');

/** For each part the parts that it needs, each with one import as an example. */
type Needs = Map<string, Map<string, string>>;

/** Finds folders that need each other, by types too. Each may need only folders that do not need it. */
export const layers: Rule = {
  name: 'the folders of each wing of protocol/ and agent/ need each other in one direction',
  check: (tree) => {
    const needs = neededParts(tree);
    const faults = [...needs]
      .filter(([part]) => part.endsWith('/'))
      .flatMap(([folder, needed]) =>
        [...needed].flatMap(([other, example]) => {
          const way = wayBetween(needs, other, folder);
          return way ? [`${example}: ${[folder, ...way].join(' needs ')}`] : [];
        }),
      );
    return { faults, seen: needs.size };
  },
  plants: [
    {
      what: 'two folders of a wing',
      files: {
        'agent/data/a/one.ts': "import { two } from '../b/two.ts';\nexport type One = typeof two;\n",
        'agent/data/b/two.ts': "import type { One } from '../a/one.ts';\nexport const two: One = 2;\n",
      },
      fault: /one\.ts:1: agent\/data\/a\/ needs agent\/data\/b\/ needs agent\/data\/a\//,
    },
    {
      what: 'two folders of a wing, by a lazy import, a file beside them and a URL',
      files: {
        'agent/data/a/one.ts': "await import('../two.ts');\n",
        'agent/data/two.ts': "import './b/three.ts';\n",
        'agent/data/b/three.ts': "new URL('../a/deep/four.ts', import.meta.url);\n",
      },
      fault: /one\.ts:1: agent\/data\/a\/ needs agent\/data\/two\.ts needs agent\/data\/b\//,
    },
    {
      what: 'two folders, one by a type',
      files: {
        'protocol/model/a/one.ts': "import { two } from '../b/two.ts';\nexport type One = typeof two;\n",
        'protocol/model/b/two.ts': "import type { One } from '../a/one.ts';\nexport const two: One = 2;\n",
      },
      fault:
        /protocol\/model\/a\/one\.ts:1: protocol\/model\/a\/ needs protocol\/model\/b\/ needs protocol\/model\/a\//,
    },
    {
      what: 'three folders',
      files: {
        'protocol/model/a/one.ts': "import type { Two } from '../b/two.ts';\nexport type One = Two;\n",
        'protocol/model/b/two.ts': "import type { Three } from '../c/three.ts';\nexport type Two = Three;\n",
        'protocol/model/c/three.ts': "import type { One } from '../a/one.ts';\nexport type Three = One;\n",
      },
      fault: /protocol\/model\/b\/ needs protocol\/model\/c\//,
    },
  ],
};

function neededParts(tree: Tree): Needs {
  const needs: Needs = new Map();
  for (const [path, text] of scripts(tree, 'protocol', 'agent')) {
    const part = PART.exec(path)?.[0];
    if (part === undefined) continue;
    const needed = needs.get(part) ?? new Map<string, string>();
    needs.set(part, needed);
    for (const { target = '', line } of sourceOf(path, text).imports) {
      const other = PART.exec(target)?.[0];
      if (other && other !== part && wingOf(other) === wingOf(part)) needed.set(other, `${path}:${line}`);
    }
  }
  return needs;
}

/** The shortest chain of needs, with both ends. */
function wayBetween(needs: Needs, from: string, to: string): string[] | undefined {
  const ways = new Map([[from, [from]]]);
  for (const [part, way] of ways)
    for (const next of needs.get(part)?.keys() ?? []) if (!ways.has(next)) ways.set(next, [...way, next]);
  return ways.get(to);
}
