import type { Plant, Rule } from '../rule.ts';
import { sourceOf } from '../source.ts';
import { scripts } from '../tree.ts';

const HELPERS = /^protocol\/base\/(failures|formats|text|wait|words)\//;

/**
 * The command line may import `contract/`, so helpers would gather there. They belong in the folders beside
 * it.
 */
export const contract: Rule = {
  name: 'protocol/base/contract/ has only routes and types',
  check: (tree) => {
    const files = scripts(tree).filter(([path]) => path.startsWith('protocol/base/contract/'));
    const faults = files.flatMap(([path, text]) => {
      const { functions, imports } = sourceOf(path, text);
      return [
        ...functions.map(({ line }) => `${path}:${line}: has a function: move it to protocol/base/formats/`),
        ...imports
          .filter(({ target = '' }) => HELPERS.test(target))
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
    plant(
      'a type from formats/',
      "import type { A } from '../formats/a.ts';",
      'imports protocol/base/formats/',
    ),
    plant('a helper that is passed on', "export * from '../formats/a.ts';", 'imports protocol/base/formats/'),
  ],
};

function plant(what: string, text: string, fault: string): Plant {
  return {
    what,
    files: { 'protocol/base/contract/a.ts': `\n${text}\n` },
    fault: new RegExp(`a\\.ts:2: ${fault}`),
  };
}
