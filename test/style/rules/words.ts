import type { Plant, Rule } from '../rule.ts';
import { lineOf } from '../tree.ts';

/** This file contains what it looks for. */
const SELF = 'test/style/rules/words.ts';

const BANNED: [RegExp, string][] = [
  [/\b(?:TODO|FIXME|XXX|HACK)\b/g, 'finish it or leave it out'],
  [
    /(?<![\w.])\/(?:work|root|home)\//g,
    "a path of one machine: find the project's files relative to each other",
  ],
  [/\b(?:issue|ticket|pull request)s? #?\d+\b/gi, 'name the reason, not a number'],
];

const DRAWER = /(?:^|\/)(?:utils?|helpers?|managers?|common|misc)(?:[.-][\w.-]*)?(?:\/|\.ts$)/;

export const words: Rule = {
  name: 'files contain no unfinished work, paths of one machine, issue numbers or catch-all names',
  check: (tree) => {
    const faults: string[] = [];
    for (const [path, text] of tree) {
      if (path === SELF) continue;
      if (DRAWER.test(path)) faults.push(`${path}: name it by its one job`);
      for (const [found, why] of BANNED) {
        for (const match of text.matchAll(found)) {
          faults.push(`${path}:${lineOf(text, match.index)}: "${match[0]}" (${why})`);
        }
      }
    }
    return { faults, seen: tree.size };
  },
  plants: [
    plant('unfinished work', '// TODO: later'),
    plant('unfinished work in prose', 'Some day (FIXME)', 'docs/a.md'),
    plant('a folder of one machine', 'cd /home/user/shoal', 'docs/a.md'),
    plant('a home', "const home = '/root/x';"),
    plant('a number', '// see issue 12'),
    { what: 'a drawer', files: { 'agent/utils.ts': '' }, fault: /name it by its one job/ },
    { what: 'a folder of drawers', files: { 'agent/helpers/a.ts': '' }, fault: /name it by its one job/ },
  ],
};

function plant(what: string, text: string, path = 'agent/a.ts'): Plant {
  return { what, files: { [path]: `\n${text}\n` }, fault: new RegExp(`${path}:2: "`) };
}
