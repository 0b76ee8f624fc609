import type { Rule } from '../rule.ts';
import { lineOf, scripts } from '../tree.ts';

/** `records/` merges the rows, and `gossip/` collects their tombstones. */
const OWNERS = /^protocol\/(model\/(objects|services)|rows\/records|gossip|control\/change)\//;
/** the kind as an argument after a table or the state, or as a key of the table's index */
const PASSED = /(?:\b(?:table|state),\s*|\bkinds\.get\(|\.has\()'service'/g;
/**
 * the kind in a comparison or a new row; in DNS, in messages and in the agent, other things have such a kind
 */
const COMPARED = /\bkind(?: [!=]==|:) 'service'/g;
const HAS_ROWS = /^protocol\/(?!network\/dns\/|base\/(?:contract|words)\/)/;

/**
 * Finds code that reads or writes rows of kind `service` itself. Objects are stored in that kind too
 * (rule O1).
 */
export const storedKind: Rule = {
  name: 'only objects/ and services/ know the stored kind `service`',
  check: (tree) => {
    const files = scripts(tree, 'protocol', 'agent').filter(([path]) => !OWNERS.test(path));
    const faults = files.flatMap(([path, text]) =>
      [...text.matchAll(PASSED), ...(HAS_ROWS.test(path) ? text.matchAll(COMPARED) : [])].map(
        ({ index }) =>
          `${path}:${lineOf(text, index)}: names the stored kind: use services/rows.ts, or a type in protocol/model/objects/`,
      ),
    );
    return { faults, seen: files.length };
  },
  plants: [
    {
      what: 'a write',
      files: { 'protocol/control/commands/a.ts': "\nwriteAtCommandStamp(state, 'service', id);\n" },
      fault: /a\.ts:2: names the stored kind/,
    },
    {
      what: 'a read in the agent',
      files: { 'agent/a.ts': "rowIds(state.table, 'service');\n" },
      fault: /a\.ts:1: names the stored kind/,
    },
    {
      what: 'a comparison',
      files: { 'protocol/a.ts': "row.kind === 'service';\n" },
      fault: /a\.ts:1: names the stored kind/,
    },
  ],
};
