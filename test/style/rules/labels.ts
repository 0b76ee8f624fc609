import type { Rule } from '../rule.ts';
import { type Source, sourceOf } from '../source.ts';
import { lineOf, scripts } from '../tree.ts';

const HOME = 'protocol/base/formats/labels.ts';
/** `HOME` exports these too. */
const OF_SERVICES = 'protocol/base/formats/service-labels.ts';
/** Matches `shoal.` at the start of a word or after `Labels.`, but not in a path or a host name. */
const LABEL = /(?<=[Ll]abels\.|[^\w/.-])shoal\.(?=[\w$'`])[\w.-]*/g;
/**
 * The mesh's domain, a domain in examples, that of uploaded images, and the name of a container that never
 * exists.
 */
const NO_LABELS = new Set(['shoal.internal', 'shoal.example.org', 'shoal.invalid', 'shoal.nobody']);

export const labels: Rule = {
  name: `all labels shoal.* stand in ${HOME}`,
  check: (tree) => {
    const others = scripts(tree, 'agent', 'cli', 'protocol').filter(
      ([path]) => path !== HOME && path !== OF_SERVICES,
    );
    return { faults: others.flatMap(([path, text]) => faultsIn(sourceOf(path, text))), seen: others.length };
  },
  plants: [
    ['a label', "labels['shoal.colour']"],
    ['a label in the path of a key', "'ContainerSpec.Labels.shoal.colour'"],
    ['a label in a message', "'remove the label shoal.colour=red'"],
    ['a label that is put together', "'shoal.' + name"],
  ].map(([what = '', code]) => ({
    what,
    files: { 'agent/a.ts': `// shoal.comment\nconst a = ${code};\n` },
    fault: /agent\/a\.ts:2: import shoal\./,
  })),
};

const faultsIn = (source: Source): string[] =>
  [...source.text.matchAll(LABEL)]
    .filter(({ 0: name, index }) => !NO_LABELS.has(name) && isInString(source, index))
    .map(({ 0: name, index }) => `${source.path}:${lineOf(source.text, index)}: import ${name} from ${HOME}`);

/** True for text that is blanked and does not begin as a comment. */
function isInString({ text, code }: Source, at: number): boolean {
  const start = code.slice(0, at).trimEnd().length;
  return code[at] === ' ' && !/^\s*\/[/*]/.test(text.slice(start, at));
}
