import type { Plant, Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { scripts } from '../tree.ts';

/** The command line may import `contract/`, so helpers would gather there. They belong in `shared/`. */
export const contract: Rule = {
  name: 'protocol/contract/ has only routes and types',
  check: (tree) => {
    const files = scripts(tree).filter(([path]) => path.startsWith('protocol/contract/'));
    const faults = files.flatMap(([path, text]) => {
      const { functions, imports } = sourceOf(path, text);
      return [
        ...functions.map(({ line }) => `${path}:${line}: has a function: move it to protocol/shared/`),
        ...imports
          .filter(({ target }) => target?.startsWith('protocol/shared/'))
          .map(({ line, target }) => `${path}:${line}: imports ${target}: declare the type in contract/`),
      ];
    });
    return { faults, seen: files.length };
  },
  plants: [
    plant('a function', 'export function a(): void {}', 'has a function'),
    plant('an arrow function without a block', 'export const a = (b: number) => b;', 'has a function'),
    plant('a method in a table', 'export const A = { b: { c() {} } };', 'has a function'),
    plant('a constructor', 'export class A { constructor() {} }', 'has a function'),
    plant('a type from shared/', "import type { A } from '../shared/a.ts';", 'imports protocol/shared/'),
    plant('a helper that is passed on', "export * from '../shared/a.ts';", 'imports protocol/shared/'),
  ],
};

function plant(what: string, text: string, fault: string): Plant {
  return {
    what,
    files: { 'protocol/contract/a.ts': `\n${text}\n` },
    fault: new RegExp(`a\\.ts:2: ${fault}`),
  };
}
