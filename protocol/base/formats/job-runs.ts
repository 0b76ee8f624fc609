/** The values of `x-shoal: {runs: ...}`, which says when a job runs (rule C67). */

export const RUN_POLICY_SYNTAX = 'once, changed or always';

export const readRunPolicy = (text: string): string | undefined =>
  ['once', 'changed', 'always'].find((value) => value === text);
