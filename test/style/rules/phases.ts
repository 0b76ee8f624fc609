import type { Rule } from '../rule.ts';
import { lineOf, scripts } from '../tree.ts';

const CLAIM = 'protocol/rows/records/claim.ts';
/** a comparison with a stored value of a claim's `run`, from either side */
const COMPARED = /(?:[=!]==| [<>]=?|\bcase)\s+CLAIM_PHASE\.|\bCLAIM_PHASE\.\w+\)?\s+(?:[=!]==|[<>])/g;

export const phases: Rule = {
  name: 'the phase of a claim is asked for by its name',
  check: (tree) => {
    const others = scripts(tree, 'protocol', 'agent', 'cli').filter(([path]) => path !== CLAIM);
    const faults = others.flatMap(([path, text]) =>
      [...text.matchAll(COMPARED)].map(
        ({ index }) =>
          `${path}:${lineOf(text, index)}: compares with CLAIM_PHASE: use a phase of ${CLAIM}, such as hasWon`,
      ),
    );
    return { faults, seen: others.length };
  },
  plants: ['body.run >= CLAIM_PHASE.started', 'CLAIM_PHASE.healthy === run'].map((what) => ({
    what,
    files: { 'protocol/a.ts': `${what};\n` },
    fault: /a\.ts:1: compares with CLAIM_PHASE/,
  })),
};
