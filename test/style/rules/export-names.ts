import type { Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { scripts } from '../tree.ts';

/** These modules implement one interface, `ProviderModule`. */
const PROVIDERS = /^agent\/features\/domains\/zones\/(?:cloudflare|rfc2136)\.ts$/;

const wingOf = (path: string): string => path.split('/').slice(0, -1).slice(0, 2).join('/');

export const exportNames: Rule = {
  name: 'one name has one meaning among the exports of a wing',
  check: (tree) => {
    const declaredIn = new Map<string, string>();
    const faults: string[] = [];
    for (const [path, text] of scripts(tree, 'agent', 'protocol')) {
      if (PROVIDERS.test(path)) continue;
      const { exports, imports } = sourceOf(path, text);
      const passedOn = imports.flatMap(({ names }) => names);
      for (const { name, line } of exports.filter((one) => !passedOn.includes(one.name))) {
        const key = `${wingOf(path)} ${name}`;
        const first = declaredIn.get(key) ?? path;
        declaredIn.set(key, first);
        if (first !== path) faults.push(`${path}:${line}: ${first} exports ${name} too: rename one of them`);
      }
    }
    return { faults, seen: declaredIn.size };
  },
  plants: [
    {
      what: 'one name in two folders of a wing',
      files: {
        'agent/data/a/one.ts': 'export interface Step {}\n',
        'agent/data/b/two.ts': 'export type Step = string;\n',
      },
      fault: /two\.ts:1: agent\/data\/a\/one\.ts exports Step too/,
    },
  ],
};
