import type { Plant, Rule } from '../rule.ts';
import { lineOf } from '../tree.ts';

const MAX_RULE_WORDS = 150;
const MAX_TOTAL_WORDS = 25_000;
const ADVICE = 'say what holds and why, and leave mechanism and cases to the code';

/** A rule begins with its code in bold letters, and ends before the next rule or heading. */
const RULE = /^\*\*([A-Z]\d{1,2})\*\* .*(?:\n(?!\*\*[A-Z]\d{1,2}\*\* |#).*)*/gm;

/** Counts as `wc -w` does. */
const countWords = (text: string): number => text.match(/\S+/g)?.length ?? 0;

export const rulebookSize: Rule = {
  name: 'the rulebook and each of its rules stay short',
  check: (tree) => {
    const pages = [...tree].filter(([path]) => path.endsWith('/RULES.md'));
    const rules = pages.flatMap(([path, text]) => measureRules(path, text));
    const faults = rules
      .filter(({ words }) => words > MAX_RULE_WORDS)
      .map(({ place, words }) => `${place} has ${words} words, more than ${MAX_RULE_WORDS}: ${ADVICE}`);
    const total = pages.reduce((sum, [, text]) => sum + countWords(text), 0);
    if (total > MAX_TOTAL_WORDS) {
      faults.push(`all RULES.md have ${total} words, more than ${MAX_TOTAL_WORDS}: ${ADVICE}`);
    }
    return { faults, seen: rules.length };
  },
  plants: [
    longRule('a rule that is one word too long', `${filler(150)}\n`),
    longRule('a rule that is long by its later paragraphs', `${filler(50)}\n\n`.repeat(3)),
    longRule('a long rule before another one', `${filler(150)}\n\n**C3** It holds.\n`),
    longRule('a long rule before a heading', `${filler(150)}\n\n## Other rules\n`),
    {
      what: 'pages that are one word too long together',
      files: { 'protocol/RULES.md': filler(12_500), 'agent/data/RULES.md': filler(12_501) },
      fault: /all RULES\.md have 25001 words/,
    },
  ],
};

function measureRules(path: string, text: string): { place: string; words: number }[] {
  return [...text.matchAll(RULE)].map(({ 0: rule, 1: code, index }) => ({
    place: `${path}:${lineOf(text, index)}: ${code}`,
    words: countWords(rule),
  }));
}

function filler(words: number): string {
  return 'word '.repeat(words);
}

/** The code counts as the first of the rule's words. */
function longRule(what: string, text: string): Plant {
  return {
    what,
    files: { 'protocol/rows/RULES.md': `# Rules\n\n**C2** ${text}` },
    fault: /protocol\/rows\/RULES\.md:3: C2 has 151 words/,
  };
}
