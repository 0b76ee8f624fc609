/**
 * The faults that a slow machine must never be taken for, each with words of its message. Logs have no codes,
 * so `unit/wrong-diagnoses.test.ts` checks that shoal still has these words.
 */
export const WRONG_DIAGNOSES = [
  ['a firewall', 'firewall of this host'],
  ['a blocked port', 'allow UDP'],
  ['a stranger', 'not an agent of this mesh'],
  ['a missing package', 'no WireGuard'],
  ['a dead agent', 'does not answer: run this again'],
] as const;
