import type { Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { scripts } from '../tree.ts';

const FOLDER = 'protocol/auction/filters/';
const DECLARED = /^export const (\w+): PlacementFilter\b/gm;
/**
 * A host checks its own capacity once more before it starts or resumes a task. That chooses no host
 * (rule C16).
 */
const isOwnCheck = (path: string, name: string): boolean =>
  name === 'capacityFilter' && path.startsWith('protocol/reconcile/');

/** Rule C71. */
export const filters: Rule = {
  name: 'nobody keeps a private list of placement filters',
  check: (tree) => {
    const isFilter = (target: string, name: string): boolean =>
      target.startsWith(FOLDER) &&
      [...(tree.get(target) ?? '').matchAll(DECLARED)].some((found) => found[1] === name);
    const others = scripts(tree, 'protocol', 'agent', 'cli').filter(([path]) => path !== `${FOLDER}index.ts`);
    const faults = others.flatMap(([path, text]) =>
      sourceOf(path, text).imports.flatMap(({ target = '', names, line }) =>
        names
          .filter((name) => isFilter(target, name) && !isOwnCheck(path, name))
          .map((name) => `${path}:${line}: picks the filter ${name}: call canRunGroup or eligibleHosts`),
      ),
    );
    return { faults, seen: others.length };
  },
  plants: [
    {
      what: 'a filter that another one imports',
      files: {
        [`${FOLDER}cores.ts`]: 'export const cores: PlacementFilter<StaticHostFacts, Needs> = {};\n',
        [`${FOLDER}a.ts`]: "import { cores } from './cores.ts';\n",
      },
      fault: /a\.ts:1: picks the filter cores/,
    },
  ],
};
