// An operator turns the encryption between hosts on or off. A mesh with sites has no such choice.
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'mesh',
  may: ({ home }) => home === undefined,
  play({ shoal, facts }) {
    const [word, traffic] = facts.traffic === 'encrypted' ? ['off', 'plain'] : ['on', 'encrypted'];
    return shoal(`network encrypt ${word}`, { claims: { traffic } });
  },
} satisfies Step;
