import type { Plant, Rule } from '../rule.ts';
import { lineOf, type Tree } from '../tree.ts';

const RULEBOOK = 'protocol/RULES.md';
/** The rulebook is this index, and a file of the same name in each wing that has rules. */
const isRulebook = (path: string): boolean => path.endsWith('/RULES.md');
/** a rule in the rulebook, which begins with its code in bold letters */
const DEFINED = /^\*\*([A-Z]\d{1,2})\*\* /gm;
/**
 * citations: `rule V3`, `rules C3, C4`, also across lines of a comment, and `Rule: C3, C4: ...` above planted
 * bugs
 */
const CITED = /\brules?:?[\s*#/]+([A-Z]\d{1,2}\b(?:,[\s*#/]+[A-Z]\d{1,2}\b)*)/gi;
/** a code alone in brackets, which looks like a citation but would not be checked */
const BARE = /\(([A-Z]\d{1,2})(?:, [A-Z]\d{1,2})*[):]/g;
const TRANSCRIPT = /^test\/script\/([A-Z]\d{1,2})-[^/]+\.txt$/;

export const citations: Rule = {
  name: 'every cited rule of the protocol is in the rulebook, and every rule there is cited',
  check: (tree) => {
    const parts = [...tree].flatMap(([path, text]) => (isRulebook(path) ? text : []));
    const rules = [...parts.join('\n').matchAll(DEFINED)].map(([, code = '']) => code);
    const cited = [...tree].flatMap(([path, text]) => citationsIn(path, text));
    const used = new Set(cited.filter(({ path }) => !isRulebook(path)).map(({ code }) => code));
    return {
      faults: [
        ...cited
          .filter(({ code }) => !rules.includes(code))
          .map(({ path, line, code }) => `${path}:${line}: there is no ${code} in ${RULEBOOK}`),
        ...rules.filter((code) => !used.has(code)).map((code) => `${RULEBOOK}: nothing cites ${code}`),
        ...rules
          .filter((code, at) => rules.indexOf(code) < at)
          .map((code) => `${RULEBOOK}: ${code} stands there twice`),
        ...bareCodes(tree, rules),
      ],
      seen: cited.length,
    };
  },
  plants: plants('C1', 'C99'),
};

interface Citation {
  path: string;
  line: number;
  code: string;
}

/** Code of the rule in the name of a transcript. */
function citationsIn(path: string, text: string): Citation[] {
  const named = TRANSCRIPT.exec(path)?.[1];
  const found = [...text.matchAll(CITED)].flatMap(({ 1: codes = '', index }) =>
    (codes.match(/[A-Z]\d+/g) ?? []).map((code) => ({ path, line: lineOf(text, index), code })),
  );
  return named === undefined ? found : [{ path, line: 1, code: named }, ...found];
}

const bareCodes = (tree: Tree, rules: string[]): string[] =>
  [...tree].flatMap(([path, text]) =>
    [...text.matchAll(BARE)]
      .filter(([, code = '']) => rules.includes(code))
      .map(({ 1: code, index }) => `${path}:${lineOf(text, index)}: write "rule ${code}"`),
  );

/**
 * Plants citations. The clean project's rulebook has `known` but not `missing`; written out here, both would
 * be faults.
 */
function plants(known: string, missing: string): Plant[] {
  const isMissing = new RegExp(`:\\d: there is no ${missing}`);
  const inCode = (what: string, text: string, fault = isMissing): Plant => {
    return { what, files: { 'agent/a.ts': `${text}\n` }, fault };
  };
  const inRulebook = (what: string, codes: string[], fault: string): Plant => {
    const text = codes.map((code) => `**${code}** It holds.\n`).join('\n');
    return { what, files: { [RULEBOOK]: text }, fault: new RegExp(fault) };
  };
  return [
    inCode('a missing rule', `/** Waits (rule ${missing}). */`),
    inCode('the second of two', `// Waits (rules ${known}, ${missing}).`),
    inCode('one on the next line', `/**\n * Waits (rules ${known},\n * ${missing}).\n */`),
    inCode('a code alone in brackets', `// Waits (${known}).`, new RegExp(`a\\.ts:1: write "rule ${known}"`)),
    { what: 'a transcript', files: { [`test/script/${missing}-order.txt`]: '' }, fault: isMissing },
    inRulebook('a rule that nothing cites', [known, missing], `nothing cites ${missing}`),
    {
      what: 'one code in two wings',
      files: { 'protocol/rows/RULES.md': `**${known}** It holds.\n` },
      fault: /stands there twice/,
    },
    inRulebook('two rules of one code', [known, known], `${known} stands there twice`),
  ];
}
